/* Decides when the next event of a replay may be sent, and keeps the replay's clock. This code does no I/O.
 *
 * The clock is the trace time of the latest event that was sent. It advances only once the scheduler has reacted to the
 * earlier events, so placement and waiting times do not depend on how fast the replay runs. If a waiting pod fits into
 * the space that became free, the clock stops until the scheduler has bound it, or the caller gives up. */
#pragma once

#include "bench/arrivals/arrivals.h"

enum pacing {
    /* Consecutive creations are sent concurrently, and so are consecutive deletions while no pod is waiting. A deletion
     * waits until the scheduler has bound each earlier pod or found it unschedulable, and a creation waits until the
     * earlier deletions have taken effect. */
    PACING_CONCURRENT,
    /* The scheduler reacts to each event, or batch of creations, before the next is sent. It need not mark pods as
     * unschedulable, and may leave a pod waiting although it fits. The caller must have only one request in flight. */
    PACING_LOCKSTEP,
    /* The caller moves the clock with pacer_set_clock, and nothing waits for the scheduler before the last event. */
    PACING_REAL_TIME,
};

struct pacer;
/* Pods that run from their placement cannot have PACING_CONCURRENT. */
struct pacer *pacer_new(const struct arrivals *a, enum pacing pacing);
void pacer_free(struct pacer *p);

enum pacer_state {
    PACER_READY,   /* The next event may be sent. */
    PACER_BLOCKED, /* An earlier event has not taken effect yet, or the next one is not due. */
    /* A waiting pod fits on a node. In the second case, that takes a preemption, or the pod has constraints that may
     * still keep it off that node. No message says that a scheduler has tried a pod again in vain, so the caller ends
     * the wait with pacer_give_up. */
    PACER_EXPECTS,
    PACER_HOPES,
    PACER_DONE,
};
enum pacer_state pacer_poll(struct pacer *p);
/* Returns the next event, which lives as long as the pacer, or NULL if there is none now. */
const struct arrival_event *pacer_peek(const struct pacer *p);
/* Returns whether the next event only builds the initial state: a node or a running pod that exists from the start. */
bool pacer_is_preparing(const struct pacer *p);

/* Consumes the next event, after pacer_poll has returned PACER_READY. Returns false if the event needs no request,
 * because it deletes a pod that was already evicted. */
bool pacer_take(struct pacer *p);
void pacer_give_up(struct pacer *p);
void pacer_set_clock(struct pacer *p, double now_s);

/* These report what the cluster did. Repeated reports are ignored, and return false. */
void pacer_node_written(struct pacer *p, uint32_t node);
bool pacer_bound(struct pacer *p, uint32_t pod, uint32_t node);
/* The scheduler found no node for the pod, and is not preempting other pods for it. */
bool pacer_unschedulable(struct pacer *p, uint32_t pod);
void pacer_gone(struct pacer *p, uint32_t pod);

/* Returns whether the pod waits for a node, and the replay has not begun to delete it. */
bool pacer_is_queued(const struct pacer *p, uint32_t pod);
/* Returns the number of pods that have been neither bound nor found unschedulable. */
size_t pacer_undecided(const struct pacer *p);
/* The result is valid until the next call of another function. */
struct arrival_outcome pacer_outcome(const struct pacer *p);
