/* Each kind has its own watch, so an effect often arrives before its cause. This queue holds observations for a moment,
 * and releases them in the order of the source's versions. It does no I/O. */
#pragma once

#include "recorder/changes/observation.h"

struct reorder_item {
    /* The time of a live observation is its arrival. Any other has the earliest time at which it can have happened. */
    struct observation seen;
    int64_t arrived_ms;
    /* Items are sorted by this version, and then by arrival. It must not decrease for the versions of one object. */
    uint64_t order;
    /* The kind may have a storage of its own, so it is merged with the other kinds by time instead of by version. */
    bool is_apart;
    void *owner;
    uint64_t position; /* The queue uses neither this nor `owner`. */
    uint64_t sequence;
};

struct reorder_queue {
    struct reorder_item *items;
    size_t count, cap, bytes;
    uint64_t sequence;
};

/* Takes over the reference to the item's object. */
void reorder_add(struct reorder_queue *q, struct reorder_item item);
/* Removes the items that had arrived by `until_ms`, and all with a lower version. Returns them in order, with times
 * that never decrease, or NULL. The caller frees the array with mem_free, and owns the objects. */
struct reorder_item *reorder_take(struct reorder_queue *q, int64_t until_ms, size_t *count);
