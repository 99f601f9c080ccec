/* The variables of expressions in webhooks and policies, and their types.
 *
 * `object`, `oldObject` and `params` may be of any kind, so that mistakes in their fields are only
 * found when an expression runs. `request` and `namespaceObject` have declared fields. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_EXPRESSION_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_EXPRESSION_H

#include "base/map.h"
#include "kube/admission/policy/policy_input.h"
#include "kube/cel/cel.h"

enum policy_variable {
    POLICY_OBJECT,
    POLICY_OLD_OBJECT,
    POLICY_REQUEST,
    POLICY_NAMESPACE,
    POLICY_AUTHORIZER,
    POLICY_REQUEST_RESOURCE,
    POLICY_PARAMS,
    POLICY_VARIABLES,
    POLICY_VARIABLE_COUNT
};

/* What an expression may use. */
struct expression_terms {
    bool authorizer, params;
    /* Types of the documents, if they are known; or NULL. */
    const struct cel_type *object_type, *params_type;
    bool changes;                     /* for mutations: it may make objects and patches */
    const struct cel_type *variables; /* those of the policy, as fields of an object; or NULL */
    /* Stricter, as in struct cel_environment, but for texts that were stored already; or NULL. */
    bool is_new;
    const struct map *stored;
};

/* E_INVALID: "compilation failed: ERROR: <input>:1:5: ...". */
int expression_compile(const struct expression_terms *terms, struct str text,
                       struct cel_program **out, struct error *err);

/* Whether the text was stored before, and so stays good. */
bool expression_is_stored(const struct expression_terms *terms, struct str text);

/* The values of the variables, but for those of the policy, which become null. */
void expression_values(struct cel_run *run, const struct policy_input *in,
                       struct cel_value out[POLICY_VARIABLE_COUNT]);

/* Evaluates one expression. E_INVALID: appends "expression 'E' resulted in error: ..." to `wrong`. One
 * that costs too much does not stop the next, as long as something is left for all of them; E_TOOBIG:
 * nothing is left. */
int expression_evaluate(struct cel_run *run, const struct cel_program *p, struct str text,
                        const struct cel_value *values, struct cel_value *out, struct buf *wrong);

#endif
