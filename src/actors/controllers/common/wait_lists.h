/* Lists of the objects that wait for a scarce resource, such as a free volume or address, by the resource's name.
 *
 * When a resource becomes available, a work item with its name queues the waiting objects one at a time, longest
 * waiting first. The controller stops as soon as the resource is taken, so the other objects cost nothing. */
#pragma once

#include "actors/controllers/common/work_queue.h"

struct wait_lists { /* A zeroed struct is empty. */
    struct map by_resource, by_uid;
};

/* An object waits for at most one resource. It keeps its position if it already waits for this one. */
void wait_lists_add(struct wait_lists *w, struct str resource, const struct object *o);
void wait_lists_remove(struct wait_lists *w, const struct object *o);
/* Queues the resource's work item if any object waits for it. The controller recognizes that item by `kind`. */
void wait_lists_offer(struct wait_lists *w, struct str resource, struct work_queue *q,
                      const struct kind *kind, uint64_t cause);
/* Reconciles the work item of a resource that is still available. It moves the next object from the list to the queue,
 * and queues the item again behind it. */
void wait_lists_wake_next(struct wait_lists *w, struct work_item *item);
void wait_lists_clear(struct wait_lists *w);
