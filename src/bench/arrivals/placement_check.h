/* Finds the placements that exceed a node or break a pod's constraints. The rules are the filters of Logship's own
 * scheduler, so that they exist only once. This code does no I/O.
 *
 * A scheduler decides on what it has seen, and its bindings may be stored in another order than it made them. Where
 * that could explain a placement, it is not reported. */
#pragma once

#include "base/buf.h"
#include "bench/arrivals/timeline.h"

struct check_tolerance {
    /* For how long later placements may justify one that breaks a rule about other pods. */
    double reordering_s;
    double lag_s; /* For how long the scheduler may not have seen a change. */
};

struct wrong_placement {
    uint32_t pod, node;
    double at_s;
    char *problem;
};

struct wrong_placements {
    struct wrong_placement *items;
    size_t count, cap;
    /* The time from which nothing was placed any more although a waiting pod fit, or ARRIVAL_NEVER. */
    double stopped_s;
};

struct wrong_placements placement_check(const struct timeline *t, struct check_tolerance tolerance);
/* Appends a sentence without a period, such as "train on node-3 at 600 s: insufficient cpu". */
void wrong_placement_put(const struct arrivals *a, const struct wrong_placement *w,
                         struct buf *out);
void wrong_placements_free(struct wrong_placements *all);
