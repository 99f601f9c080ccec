/* An index by label of the objects that have no controller.
 *
 * Most orphans are never adopted, and several controllers each have an index. The labels in a namespace are therefore
 * indexed only from the first search on, one orphan in each step of that search. */
#pragma once

#include "actors/controllers/common/ident_set.h"
#include "kube/selector/selector.h"

struct orphans { /* A zeroed index is empty. */
    struct map namespaces;
};

/* Adds the object if `sign` is 1. If it is -1, removes the object, which must have the labels it was added with. */
void orphans_update(struct orphans *index, const struct object *o, int sign);
bool orphans_exist(const struct orphans *index, istr ns);
void orphans_clear(struct orphans *index);

/* Takes one step of a search, oldest first, and returns an orphan that the selector may match, or NULL. The search
 * is complete when *position is IDENT_SET_END. */
struct object *orphans_step(struct orphans *index, struct world *w, istr ns,
                            const struct selector *selector, int64_t *position);
