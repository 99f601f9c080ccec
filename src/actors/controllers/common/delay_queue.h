/* A queue of items that are due either immediately or at a later time. An item is in the queue at most once.
 *
 * Items are embedded in the caller's structs, so the queue allocates nothing. Delays have a resolution of 20 ms, which
 * is enough for retries and rate limits. */
#pragma once

#include "base/list.h"

#include <stdint.h>

struct delay_queue_item { /* Call delay_queue_item_init before an item is first used. */
    struct list link;
    uint64_t due_ms; /* The time at which the item is due, or 0 if it is due immediately. */
};
struct delay_queue {
    struct list ready;
    /* The delayed items, in a timing wheel with a slot for each 20 ms. An item is looked at once per rotation. */
    struct list wheel[512];
    uint64_t swept_ms; /* The last time that the wheel was checked for due items. */
};

void delay_queue_init(struct delay_queue *q);
void delay_queue_item_init(struct delay_queue_item *item);
/* Makes the item due immediately, even if it was scheduled for a later time. */
void delay_queue_add(struct delay_queue *q, struct delay_queue_item *item);
/* Schedules the item for `due_ms`. If the item is already queued, the earlier of the two times applies. */
void delay_queue_add_at(struct delay_queue *q, struct delay_queue_item *item, uint64_t due_ms);
bool delay_queue_has_delayed(const struct delay_queue *q);
void delay_queue_remove(struct delay_queue_item *item);
/* Removes and returns the next item that is due. Returns NULL if no item is due. */
struct delay_queue_item *delay_queue_take(struct delay_queue *q, uint64_t now_ms);
