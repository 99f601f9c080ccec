/* The representation of a compiled policy. This header is private to src/kube/admission/policy and its
 * subdirectories. */
#pragma once

#include "kube/admission/policy/match_conditions.h"
#include "kube/admission/policy/policy.h"
#include "kube/admission/policy/variables.h"

struct policy_expression {
    struct str text; /* The source text, or "" if the policy does not have this expression. */
    struct cel_program *program; /* The compiled expression, or NULL if it does not compile. */
    const char *why;
};

struct policy_validation {
    struct policy_expression condition, message_expression;
    struct str message;
    const char *reason;
};
struct policy_annotation {
    struct str key;
    struct policy_expression value;
};
struct policy_mutation {
    bool is_patch; /* The patchType is JSONPatch rather than ApplyConfiguration. */
    struct policy_expression change;
};

struct policy {
    struct arena *memory; /* The arena that owns the policy and its compiled expressions. */
    struct str name;
    bool ignores_errors; /* The failurePolicy is Ignore. */
    bool is_mutating;
    /* The compiled matchConditions, or NULL if there are none. */
    struct match_conditions *conditions;
    struct variables variables;
    uint32_t validation_count, annotation_count, mutation_count;
    struct policy_validation *validations;
    struct policy_annotation *annotations;
    struct policy_mutation *mutations;
};

/* The state of one evaluation of a policy. */
struct policy_run {
    struct cel_run *run;
    struct cel_value values[POLICY_VARIABLE_COUNT];
    struct variables_run variables;
};
void policy_run_begin(struct policy_run *r, const struct policy *p, const struct policy_input *in);
void policy_run_end(struct policy_run *r);
/* Evaluates one of the policy's expressions, with the same results as expression_evaluate. An expression that did not
 * compile gives E_INVALID. */
int policy_run_expression(struct policy_run *r, const struct policy_expression *e,
                          struct cel_value *out, struct buf *wrong);

/* These functions deny the request, in the wording of a validating or a mutating policy. `b` is NULL if the denial is
 * caused by the policy itself and not by a binding. */
void policy_refuse_validation(const struct policy *p, const struct policy_binding *b,
                              const char *reason, struct str why, struct policy_result *result);
void policy_refuse_mutation(const struct policy *p, const struct policy_binding *b,
                            const char *reason, struct str why, struct policy_result *result);
