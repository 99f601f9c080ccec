/* Turns the outcome of a replay into a row for each pod, and into the changes of the cluster in the order of time. This
 * code does no I/O. */
#pragma once

#include "bench/arrivals/arrivals.h"

struct pod_result {
    bool exists;              /* The pod is part of the replay. */
    struct arrival_stay stay; /* Its last stay. */
    double queued_s;          /* When it began to wait for that stay. */
    double end_s;             /* When it ended, also by an eviction, or ARRIVAL_NEVER. */
    double wait_s; /* All the time for which it waited, or ARRIVAL_NEVER if it was not placed. */
    uint32_t evictions;
};
static inline bool pod_result_is_finished(const struct pod_result *r)
{
    return r->stay.from_s != ARRIVAL_NEVER && r->stay.until_s == ARRIVAL_NEVER &&
           r->end_s != ARRIVAL_NEVER;
}

struct timeline_change {
    double at_s;
    size_t order;
    uint32_t pod, node;                     /* `node` may be ARRIVAL_NO_NODE. */
    int running, pending;                   /* Each is added to the number of such pods. */
    bool is_brief;                          /* The pod's stay begins and ends at this time. */
    const struct arrival_node_state *state; /* The node's new state, or NULL if a pod changes. */
};

struct timeline {
    const struct arrivals *arrivals;
    struct pod_result *pods;
    /* At equal times, placements come last. */
    struct timeline_change *changes;
    size_t count, cap;
    double end_s;
};

/* If `outcome` is NULL, the recorded stays of the trace are used. */
struct timeline timeline_of(const struct arrivals *a, const struct arrival_outcome *outcome);
void timeline_free(struct timeline *t);
#define timeline_auto __attribute__((cleanup(timeline_free)))
