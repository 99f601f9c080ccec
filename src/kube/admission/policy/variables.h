/* The variables that an admission policy declares. `variables.x` is evaluated on first use, and the value is reused for
 * the rest of that evaluation. Each variable can refer to those declared before it. */
#pragma once

#include "base/arena.h"
#include "kube/admission/policy/expression.h"

struct variables {
    const struct cel_type *type; /* An object type with one field for each variable. */
    /* The compiled variables, in the same order as the fields of `type`. */
    const struct variable *fields;
};

/* Compiles a policy's spec.variables, given as `list`, and sets terms->variables so that other expressions can use
 * them. A variable that does not compile causes an error only when it is used. */
void variables_compile(struct arena *memory, struct mp list, struct expression_options *terms,
                       struct variables *out);

/* Returns the compilation error of the named variable, or NULL if it has none. */
const char *variables_compile_error(const struct variables *v, struct str name);

/* The values of the variables during one evaluation. */
struct variables_run {
    /* This must be the first member, because its address is cast back to the enclosing struct. */
    struct cel_lazy_object late;
    const struct variables *variables;
    const struct cel_value *values;
    /* The number of variables whose evaluation is in progress, each waiting for the next. */
    unsigned depth;
};
/* Prepares the variables for lazy evaluation and sets values[POLICY_VARIABLES]. `v` and `values` must live as long as
 * the evaluation. */
void variables_begin(struct variables_run *v, const struct variables *variables,
                     struct cel_run *run, struct cel_value *values);
