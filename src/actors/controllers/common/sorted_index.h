/* Works like actor_index.h, but keeps the objects of each key ordered by namespace and name. A controller can therefore
 * read only the first few, or continue a walk in a later turn. The objects of one key must have the same kind. */
#pragma once

#include "actors/controllers/common/work_queue.h"

struct sorted_index { /* A zeroed index is empty. */
    struct tree entries;
};

struct sorted_entry {
    struct tree_node node;
    struct actor *actor;
    uint32_t key_len;
    char key[];
};

/* Adds the object to the key if `sign` is 1, or removes it if `sign` is -1. Returns whether the index changed. */
bool sorted_index_update(struct sorted_index *index, struct world *w, struct str key,
                         const struct object *o, int sign);
/* Returns the key's first entry behind the cursor, or NULL. If `cursor` is NULL, no entry is skipped. */
const struct sorted_entry *sorted_index_first(const struct sorted_index *index, struct str key,
                                              const struct world_cursor *cursor);
/* Returns the next entry of the same key, or NULL. */
const struct sorted_entry *sorted_index_next(const struct sorted_entry *e);
/* Queues all objects of the key. */
void sorted_index_queue(const struct sorted_index *index, struct str key, struct work_queue *q,
                        uint64_t cause);
void sorted_index_clear(struct sorted_index *index);
