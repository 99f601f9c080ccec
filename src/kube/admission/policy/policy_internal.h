/* A compiled policy. Private to src/kube/admission/policy and the folder in it. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_INTERNAL_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_INTERNAL_H

#include "kube/admission/policy/match_conditions.h"
#include "kube/admission/policy/policy.h"
#include "kube/admission/policy/variables.h"

struct policy_expression {
    struct str text;             /* "": there is none */
    struct cel_program *program; /* NULL: it does not compile */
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
    bool is_patch; /* JSONPatch, else ApplyConfiguration */
    struct policy_expression change;
};

struct policy {
    struct arena *memory; /* holds all of it */
    struct str name;
    bool ignores_errors; /* failurePolicy: Ignore */
    bool is_mutating;
    struct match_conditions *conditions; /* or NULL */
    struct variables variables;
    uint32_t validation_count, annotation_count, mutation_count;
    struct policy_validation *validations;
    struct policy_annotation *annotations;
    struct policy_mutation *mutations;
};

/* One evaluation of a policy. */
struct policy_run {
    struct cel_run *run;
    struct cel_value values[POLICY_VARIABLE_COUNT];
    struct variables_run variables;
};
void policy_run_begin(struct policy_run *r, const struct policy *p, const struct policy_input *in);
void policy_run_end(struct policy_run *r);
/* As expression_evaluate. */
int policy_run_expression(struct policy_run *r, const struct policy_expression *e,
                          struct cel_value *out, struct buf *wrong);

/* `b`: NULL if it follows from the policy itself. */
void policy_refuse_validation(const struct policy *p, const struct policy_binding *b,
                              const char *reason, struct str why, struct policy_result *result);
void policy_refuse_mutation(const struct policy *p, const struct policy_binding *b,
                            const char *reason, struct str why, struct policy_result *result);

#endif
