/* Finds the best node for a pod that is subject to affinity or spread constraints about other pods (demands.h). Only
 * the core thread may call these functions. */
#pragma once

#include "actors/scheduler/ranking/node_ranking.h"

/* The score of a node for the pod. The fields after `index` are compared in order, and smaller is better. */
struct worth {
    int64_t index; /* The node's index, or -1 for no node. */
    uint32_t taints;
    int64_t cost; /* The combined cost from node affinity, pod affinity and topology spread. */
    /* The number of pods of the same owner on the node plus its packing rank (packing.h), and that in its zone. */
    uint64_t same, same_in_zone;
    int64_t load;
};

struct node_search {
    /* The ranking to search, which must be partitioned by the pod's constraints. */
    const struct ranking *ranking;
    const struct nodes_and_pods *world;
    const struct demands *demands;
    uint64_t owner; /* The owner whose pods are to be spread, or 0 for no spreading. */
    struct worth best;
    /* The number of nodes that were examined individually, and the limit for that number. */
    uint32_t steps, steps_max;
};

/* Returns whether this score is better than that of the best node so far. */
bool search_is_improved_by(const struct node_search *s, const struct worth *w);
/* These two functions evaluate the constraints whose topology keys have few domains. */
int64_t few_domains_cost(const struct demands *d, uint32_t node);
bool few_domains_allow(const struct demands *d, uint32_t node);
/* Visits the nodes to which peers attract the pod, under the constraints whose keys have many domains. On every other
 * node, those constraints have no negative cost. Returns true if required affinity rules out all other nodes. */
bool search_near_peers(struct node_search *s, node_visit_fn *visit, void *ctx);

/* Stores the best node in s->best, skipping nodes in unsuitable domains one at a time. Returns false if that takes more
 * than steps_max steps. */
bool search_by_steps(struct node_search *s);
/* Stores the best node in s->best. The ranking must have a fine partition (ranking_partition.h), in which all nodes of
 * a heap satisfy the same affinity and spread constraints, so only the top of each heap is examined. */
void search_tops(struct node_search *s);
