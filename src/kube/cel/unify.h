/* Whether types fit together, while the types of some are still open.
 *
 * A signature like (list(A), A) gets new variables for each call; what they stand for is found by
 * comparing parameters with arguments. `[]` is a list of a variable, too. */
#ifndef LOGSHIP_KUBE_CEL_UNIFY_H
#define LOGSHIP_KUBE_CEL_UNIFY_H

#include "kube/cel/type.h"

enum { CEL_UNIFY_STEPS = 2000000 };

struct cel_unifier {
    struct arena *memory;
    const struct cel_type **bound; /* by number of the variable; NULL: open */
    uint32_t count, cap;
    /* Variables in the order in which they were bound, to take back what a failed overload did. */
    struct cel_binding {
        uint32_t variable;
        const struct cel_type *before;
    } * trail;
    uint32_t trail_count, trail_cap;
    uint64_t steps; /* beyond CEL_UNIFY_STEPS nothing fits any more */
};

void cel_unifier_free(struct cel_unifier *u);
const struct cel_type *cel_unify_variable(struct cel_unifier *u); /* a new one */
/* The type of a signature whose variables A, B .. are those numbered first, first + 1 .. */
const struct cel_type *cel_unify_instance(struct cel_unifier *u, const struct cel_type *t,
                                          uint32_t first);
/* Whether a value of type b can be used where a is expected. Binds variables, also if it fails. */
bool cel_unify(struct cel_unifier *u, const struct cel_type *a, const struct cel_type *b);
void cel_unify_undo(struct cel_unifier *u, uint32_t trail_count);
/* The type with all variables replaced; open ones become dyn. */
const struct cel_type *cel_unify_result(struct cel_unifier *u, const struct cel_type *t);
/* What a variable stands for, or the type itself. */
const struct cel_type *cel_unify_resolve(const struct cel_unifier *u, const struct cel_type *t);
/* The type that holds values of both; dyn if they differ. */
const struct cel_type *cel_unify_join(struct cel_unifier *u, const struct cel_type *a,
                                      const struct cel_type *b);

#endif
