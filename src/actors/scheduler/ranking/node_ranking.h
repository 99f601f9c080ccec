/* A ranking keeps all nodes in order of preference, for a set of pods that have the same preferences.
 *
 * Pods with the same shape (requests, selector, affinity, tolerations and ports) share a ranking. An owner with many
 * pods gets a separate ranking, because its pods are also spread over the nodes. A ranking has one heap of nodes for
 * each zone. The heaps are ordered by penalty (taints and preferred affinity), then by accelerators (packing.h), then
 * by the number of pods of the same owner, and then by load (scoring_strategy.h). The best node is at the top of one of
 * the heaps. Placing a pod changes one node, and a ranking applies such changes the next time it is used.
 *
 * For pods with affinity or spread constraints about other pods, the heaps are further divided by topology domain
 * (ranking_partition.h), and node_search.h finds the best node. Only the core thread may use a ranking. */
#pragma once

#include "actors/scheduler/nodes/fit.h"
#include "actors/scheduler/ranking/ranking_partition.h"
#include "actors/scheduler/ranking/scoring_strategy.h"

struct ranking_id {
    struct digest shape;
    uint64_t owner; /* The pods' owner, or 0 for the ranking that all small owners share. */
    /* The ID of the partition, or 0 if there is simply one heap for each zone. */
    uint64_t partition;
};

struct ranked_node {
    uint64_t version : 48; /* The version of the node's row when `penalty` was computed. */
    /* The result of fit_rank, which is UINT16_MAX if the pod is not allowed on the node. */
    uint64_t penalty : 16;
    /* The heap that contains the node. Without a partition, it is the index of the node's zone. */
    uint32_t heap;
    uint32_t at; /* The node's position in its heap. */
};

/* A heap item contains everything that is compared, so that a comparison touches no other memory. */
struct heap_item {
    uint64_t key;      /* The sort key, where smaller is better. */
    uint32_t tiebreak; /* Breaks ties between equal keys. */
    uint32_t index;    /* The node's index in the node table. */
};
struct node_heap {
    struct heap_item *items;
    uint32_t count, cap;
};

struct ranking {
    struct list link; /* A list link for use by the placer. */
    struct ranking_id id;
    /* The sequence number of the first node table change that has not been applied yet. */
    uint64_t sequence;
    struct ranked_node *ranked; /* The state of each node, by its index in the node table. */
    uint32_t count, cap;
    /* While the ranking is being built in slices, this is the number of nodes in its heaps. Otherwise it is 0. */
    uint32_t partial;
    struct node_heap *heaps;
    uint32_t heap_count;
    /* The partition that divides the nodes into heaps, or NULL for one heap per zone. */
    struct ranking_partition *partition;
};

struct nodes_and_pods {
    const struct node_table *nodes;
    const struct spread *spread;
    enum scoring_strategy strategy;
};

/* Creates a ranking and takes ownership of `partition`, which may be NULL. */
struct ranking *ranking_new(const struct ranking_id *id, struct ranking_partition *partition);
void ranking_free(struct ranking *r);
/* Returns about how many nodes ranking_catch_up would examine. */
uint32_t ranking_lag(const struct ranking *r, const struct node_table *t);
/* Applies the node changes since the last call. A ranking without a partition is built `slice` nodes at a time, and
 * may be used only if `partial` is 0 afterward. Returns the number of nodes examined. */
uint32_t ranking_catch_up(struct ranking *r, const struct nodes_and_pods *w,
                          const struct pod_view *pod, uint32_t slice);
/* An owner with fewer pods than this is small, and shares a ranking with other small owners. */
enum { SMALL_OWNER = 32 };
/* The key of a node on which the ranking's pods cannot currently run. */
#define UNFIT UINT64_MAX
bool heap_item_before(const struct node_table *t, const struct heap_item *a,
                      const struct heap_item *b);
/* The components of a sort key in a ranking that has a partition. For each, smaller is better. */
struct partition_key {
    uint32_t taints;
    /* The cost from preferred node affinity, plus the result of partition_cost (ranking_partition.h). */
    int64_t cost;
    uint32_t same;
};
struct partition_key ranking_partition_key(uint64_t key);
/* Returns the index of the best node for another pod of this owner, or -1 if no node fits. The owner must be the
 * ranking's own, or have at most SMALL_OWNER pods. In the second case, the search steps over the few nodes that already
 * have pods of that owner. */
int64_t ranking_best(const struct ranking *r, const struct nodes_and_pods *w, uint64_t owner);
