/* Lets a reconciliation that consists of many cheap steps yield between batches of them. */
#pragma once

#include "actors/controllers/common/work_queue.h"

enum { WORK_BATCH_STEPS = 32 };

struct work_batch {
    struct work_item *item;
    unsigned steps;
};

/* Counts a step, and calls work_item_yields if that completes a batch. Resuming has a cost of its own, often a status
 * write, so even a busy leader should not stop after every pod. */
static inline bool work_batch_yields(struct work_batch *b)
{
    return ++b->steps % WORK_BATCH_STEPS == 0 && work_item_yields(b->item);
}
