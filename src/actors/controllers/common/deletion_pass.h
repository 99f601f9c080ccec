/* One pass over the contents of a namespace or CRD that is being deleted. It may take many turns. */
#pragma once

#include "actors/controllers/common/work_queue.h"

struct deletion_pass { /* A zeroed pass is at its start. */
    struct world_cursor cursor;
    size_t visited;
    /* Called for each object, including those that are already being deleted. Returns whether the object is to be
     * deleted now. If it is NULL, all objects are. */
    bool (*visit)(struct deletion_pass *pass, const struct object *o);
};

/* Continues with the kind's objects in `ns`, or in all namespaces if `ns` is NULL. Returns true after the last one, and
 * the pass can then go on with another kind. Otherwise the item is reconciled again. */
bool deletion_pass_continue(struct deletion_pass *pass, struct work_item *item,
                            const struct kind *kind, istr ns);
/* Returns the extra pause before the next pass, which limits the cost of polling many objects. */
uint64_t deletion_pass_pause_ms(const struct deletion_pass *pass);
