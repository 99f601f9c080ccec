/* A compact summary of the free space on a node, or of the space that a pod needs.
 *
 * Each lane holds a logarithm of an amount, rounded down. A pod can fit on a node only if none of the pod's lanes is
 * above the node's, so the maximum of each lane over a set of nodes can rule out the whole set with one comparison. The
 * summary never rules out a node that has space, but only fit_room (fit.h) confirms that it has. This code does no
 * I/O. */
#pragma once

#include "actors/scheduler/nodes/node_table.h"

/* The first lanes are the resources, and the next one is 0 without a free pod slot, and otherwise 1 plus the number of
 * devices for ResourceClaims. Each remaining lane combines the pod slot, CPU and memory, for one ratio of memory to
 * CPU. Without those lanes, a set in which some nodes lack CPU and all others lack memory would seem to have space.
 *
 * A node's first SPACE_EXTENDED extended resources have lanes, in the order of its own list. Summaries can therefore
 * be combined only for nodes that offer the same resources. */
enum {
    SPACE_EXTENDED = 13,
    SPACE_POD_SLOT = RESOURCE_FIXED + SPACE_EXTENDED,
    SPACE_COMBINED,
    SPACE_LANES = 24
};
struct space {
    int16_t lane[SPACE_LANES];
};

struct space space_free_on(const struct node_row *row);
/* Returns the summary that a node must cover if the pod is to fit with these amounts, without extended resources. */
struct space space_needed_by(const struct pod_view *pod, const struct resource_row *amounts);
/* Sets the lanes of the pod's extended resources, for nodes that offer the same resources as `row`. Returns false if
 * they do not offer all that the pod requests. */
bool space_need_extended(struct space *needed, const struct pod_view *pod,
                         const struct node_row *row);
/* Returns the lane of an extended resource on this node, or one of these negative values. */
enum { SPACE_NOT_OFFERED = -1, SPACE_NO_LANE = -2 };
int space_lane_of(const struct node_row *row, uint64_t id);
/* Returns the value of a lane for this amount. A larger amount never gets a smaller value. */
int16_t space_log(int64_t amount);
/* Returns the lowest value of a lane that proves that a node has this positive amount. */
static inline int16_t space_enough_for(int64_t amount)
{
    return (int16_t)(space_log(amount - 1) + 1);
}

static inline bool space_covers(const struct space *free, const struct space *needed)
{
    int16_t lacks = 0;
    for (unsigned i = 0; i < SPACE_LANES; i++)
        lacks = (int16_t)(lacks | (free->lane[i] - needed->lane[i]));
    return lacks >= 0;
}
static inline void space_raise(struct space *restrict s, const struct space *restrict to)
{
    for (unsigned i = 0; i < SPACE_LANES; i++)
        s->lane[i] = (int16_t)(to->lane[i] > s->lane[i] ? to->lane[i] : s->lane[i]);
}
static inline void space_lower(struct space *restrict s, const struct space *restrict to)
{
    for (unsigned i = 0; i < SPACE_LANES; i++)
        s->lane[i] = (int16_t)(to->lane[i] < s->lane[i] ? to->lane[i] : s->lane[i]);
}
