/* The variables of a policy: `variables.x` is evaluated when it is first used, once for each request.
 * Each sees those before it. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_VARIABLES_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_VARIABLES_H

#include "base/arena.h"
#include "kube/admission/policy/expression.h"

struct variables {
    const struct cel_type *type;   /* an object with a field for each */
    const struct variable *fields; /* in the same order */
};

/* `list`: the field variables. One that does not compile gives an error when it is used. `terms` gets
 * the type, so that other expressions see them. */
void variables_compile(struct arena *memory, struct mp list, struct expression_terms *terms,
                       struct variables *out);

/* Why the variable does not compile, or NULL. */
const char *variables_wrong(const struct variables *v, struct str name);

/* The values in one evaluation. */
struct variables_run {
    struct cel_late late; /* the first member */
    const struct variables *variables;
    const struct cel_value *values;
    unsigned depth; /* variables that wait for others */
};
/* Sets values[POLICY_VARIABLES]. `v` and `values` must live as long as the evaluation. */
void variables_begin(struct variables_run *v, const struct variables *variables,
                     struct cel_run *run, struct cel_value *values);

#endif
