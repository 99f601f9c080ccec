/* The CEL expressions of an AuthenticationConfiguration. Each has one variable, which is either the token's `claims` or
 * the `user` that they were mapped to. This code does no I/O. */
#pragma once

#include "kube/cel/cel.h"

enum claim_variable { VARIABLE_CLAIMS, VARIABLE_USER };
enum claim_result { RESULT_BOOL, RESULT_STRING, RESULT_STRINGS };

struct claim_expression {
    struct str text;
    struct cel_program *program; /* This is NULL if there is no expression. */
    enum claim_variable variable;
};

/* Compiles the text, which must outlive the result. The program is freed with the arena. */
int claim_expression_compile(struct arena *arena, struct str text, enum claim_variable variable,
                             enum claim_result result, struct claim_expression *out,
                             struct error *err);
/* Evaluates the expression with `input` as its variable. The result lives as long as the run. */
int claim_expression_evaluate(const struct claim_expression *e, struct cel_run *run,
                              struct mp input, struct cel_value *out, struct error *err);
/* Returns whether the text of the expression selects this field of `claims`. */
bool claim_expression_uses(const struct claim_expression *e, const char *claim);
