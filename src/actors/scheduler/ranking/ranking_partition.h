/* A partition divides the nodes of a ranking into heaps, so that a search examines a few heaps instead of all nodes. It
 * is used for pods with affinity or spread constraints about other pods (demands.h).
 *
 * If a topology key has few domains, such as zones, each domain gets its own heaps, and the search checks the
 * constraints once for each heap. If the key has many domains, such as hostnames, the search skips nodes in unsuitable
 * domains one at a time. When there are too many such nodes, the pods get a fine partition, which also divides the
 * nodes by the constraints with many domains. Only the core thread may use a partition. */
#pragma once

#include "actors/scheduler/topology/topology.h"

struct ranking_partition {
    struct topology *topology;
    struct domains **keys; /* References to the topology keys that have few domains. */
    uint32_t key_count;
    /* The constraints of a fine partition, or NULL if the partition is not fine. */
    struct demands *fine;
    uint64_t layout; /* The value of topology.layout when the heaps were built. */
    /* Maps the properties that the nodes of a heap share to that heap's number. */
    struct map heaps;
};

/* Sets `many_domains` in each of the constraints. */
void partition_mark_demands(const struct topology *t, struct demands *d);
/* Creates a partition by the constraints that have few domains. If `fine` is set, those with many domains are used as
 * well. */
struct ranking_partition *partition_new(struct topology *t, const struct demands *d, bool fine);
uint64_t partition_id(const struct demands *d, bool fine);
void partition_free(struct ranking_partition *p);
/* Forgets the assignment of heap numbers. */
void partition_clear(struct ranking_partition *p);
/* Returns the number of the heap in which this node belongs. */
uint32_t partition_heap(struct ranking_partition *p, uint32_t node);
/* Returns whether required anti-affinity on a topology key with many domains rules out this node. It is always false if
 * the partition is not fine. Required affinity and spread constraints are left to the search. */
bool partition_forbids(const struct ranking_partition *p, uint32_t node);
/* Returns the node's cost under the preferred constraints whose topology keys have many domains, or 0 if the partition
 * is not fine. */
int64_t partition_cost(const struct ranking_partition *p, uint32_t node);
