/* Ranks the nodes by the cost of their preemption victims, for pods with the same scheduling requirements and priority.
 * The best node has the lowest cost. The ranking is a tournament tree in which each match stores its winner, so a
 * changed node costs one comparison for each level. This code does no I/O and runs on the core thread. */
#pragma once

#include "actors/scheduler/preemption/victims.h"

struct victim_ranking_id {
    struct digest shape;
    int64_t priority;
};

/* The cached result for one node, stored at the node's index in the node table. */
struct node_cost {
    struct victims_cost cost;
    uint64_t version; /* The version of the node's row when `allowed` was computed. */
    /* The node accepts the pod, regardless of the pods that run there (fit_allowed). */
    bool allowed;
};

struct victim_ranking {
    struct list link; /* A list link for use by the ranking's owner. */
    struct victim_ranking_id id;
    /* The sequence number of the first node table change that has not been applied yet. */
    uint64_t sequence;
    struct node_cost *all;
    /* The tournament tree. Element 1 is the overall winner, element i is the winner of elements 2i and 2i + 1, and the
     * leaves start at index `count`. */
    uint32_t *winners;
    uint32_t count, cap;
};

struct victim_ranking *victim_ranking_new(const struct victim_ranking_id *id);
void victim_ranking_free(struct victim_ranking *c);
/* Applies the node changes since the last call. Returns the amount of work done, in units of one node examined. */
uint64_t victim_ranking_catch_up(struct victim_ranking *c, const struct preemption_input *in,
                                 const struct pod_view *pod, struct victims *scratch);
/* Returns the index of the best node, or -1 if preemption frees enough capacity on no node. */
int64_t victim_ranking_best(const struct victim_ranking *c);
