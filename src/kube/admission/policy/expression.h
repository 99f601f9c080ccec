/* Declares the variables of CEL expressions in admission webhooks and policies, and compiles and evaluates those
 * expressions.
 *
 * `object`, `oldObject` and `params` may be of any kind, so a wrong field name in them is detected only when the
 * expression runs. `request` and `namespaceObject` have declared fields. */
#pragma once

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

/* The variables and language features that are available to an expression. */
struct expression_options {
    bool authorizer, params;
    /* The types of `object` and `params`, or NULL if they are not known. */
    const struct cel_type *object_type, *params_type;
    /* The expression is a mutation, so it may construct objects and JSON patches. */
    bool changes;
    /* An object type with one field for each variable of the policy, or NULL. */
    const struct cel_type *variables;
    /* The expression is being submitted, so it is compiled with cel_environment.strict unless it is in `stored`. */
    bool is_new;
    /* The set of expression texts that are already stored, or NULL. */
    const struct map *stored;
};

/* Compiles an expression. If it is invalid, returns E_INVALID with a message such as "compilation failed: ERROR:
 * <input>:1:5: ...". */
int expression_compile(const struct expression_options *terms, struct str text,
                       struct cel_program **out, struct error *err);

/* Returns whether the text is in terms->stored. Such an expression was accepted before and must remain valid. */
bool expression_is_stored(const struct expression_options *terms, struct str text);

/* Fills `out` with the values of the variables for one request. The policy's own `variables` object is set to null. */
void expression_values(struct cel_run *run, const struct policy_input *in,
                       struct cel_value out[POLICY_VARIABLE_COUNT]);

/* Evaluates one expression. If it fails, appends "expression 'E' resulted in error: ..." to `wrong` and returns
 * E_INVALID. An expression that exceeds its own cost limit does not prevent later ones from running. Returns E_TOOBIG
 * once the total cost budget of the run is used up. */
int expression_evaluate(struct cel_run *run, const struct cel_program *p, struct str text,
                        const struct cel_value *values, struct cel_value *out, struct buf *wrong);

/* Returns the type of a UserInfo, such as request.userInfo. */
const struct cel_type *expression_user_type(void);
