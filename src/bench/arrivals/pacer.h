/* Decides when the next event of a replay may be sent, and keeps the replay's clock. This code does no I/O.
 *
 * The clock is the trace time of the latest event that was sent. It advances only once the scheduler has reacted to the
 * earlier events, so placement and waiting times do not depend on how fast the replay runs:
 *
 * - Consecutive creations are sent concurrently, and so are consecutive deletions while no pod is waiting.
 * - A deletion waits until each earlier pod has been bound or found unschedulable.
 * - A creation waits until the earlier deletions have taken effect.
 * - If a waiting pod fits into the space that became free, the clock stops until the scheduler has bound it. */
#pragma once

#include "bench/arrivals/arrivals.h"

struct pacer;
struct pacer *pacer_new(const struct arrivals *a);
void pacer_free(struct pacer *p);

enum pacer_state {
    PACER_READY,   /* The next event may be sent. */
    PACER_BLOCKED, /* An earlier event has not taken effect yet. */
    /* A waiting pod fits on a node. In the second case, it has constraints that may still keep it off that node. No
     * message says that a scheduler has tried a pod again in vain, so the caller ends the wait with pacer_give_up. */
    PACER_EXPECTS,
    PACER_HOPES,
    PACER_DONE,
};
enum pacer_state pacer_poll(struct pacer *p);
/* Returns the next event, or NULL after the last one. */
const struct arrival_event *pacer_peek(const struct pacer *p);
/* Returns whether the next event only builds the initial state: a node or a running pod that exists from the start. */
bool pacer_is_preparing(const struct pacer *p);

/* Consumes the next event, after pacer_poll has returned PACER_READY. Returns false if the event needs no request,
 * because it deletes a pod that was already evicted. */
bool pacer_take(struct pacer *p);
void pacer_give_up(struct pacer *p);

/* These report what the cluster did. Repeated reports are ignored, and pacer_bound then returns false. */
void pacer_node_written(struct pacer *p, uint32_t node);
bool pacer_bound(struct pacer *p, uint32_t pod, uint32_t node);
/* The scheduler found no node for the pod, and is not preempting other pods for it. */
void pacer_unschedulable(struct pacer *p, uint32_t pod);
void pacer_gone(struct pacer *p, uint32_t pod);

/* Returns the number of pods that have been neither bound nor found unschedulable. */
size_t pacer_undecided(const struct pacer *p);
/* Returns one element for each pod, which is valid until the pacer is freed. */
const struct arrival_stay *pacer_stays(const struct pacer *p);
