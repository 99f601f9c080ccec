/* Chooses the victims on one node, which are the pods that must be evicted to make space for a pending pod. It uses the
 * same algorithm as Kubernetes. First, all pods of lower priority are hypothetically removed. Then as many as possible
 * are put back, starting with those whose eviction would violate a PodDisruptionBudget, and within each category with
 * the most important. This code does no I/O. */
#pragma once

#include "actors/scheduler/nodes/node_table.h"
#include "actors/scheduler/preemption/budgets.h"
#include "actors/scheduler/preemption/residents.h"
#include "actors/scheduler/topology/topology.h"

/* The cost of evicting a node's victims, where smaller is better. In order of precedence, it compares the number of
 * budget violations, the highest priority, the sum of the priorities, the number of victims, and the earliest start
 * time among the victims with the highest priority. A later start time is cheaper. */
struct victims_cost {
    uint64_t violations_and_highest, sum, count_and_age;
};
/* The cost when no pod has to be evicted. */
static const struct victims_cost victims_none = {0, 0, 0};
/* This value of violations_and_highest means that the pod would not fit even with preemption. */
#define NO_ROOM UINT64_MAX

static inline int victims_compare(const struct victims_cost *a, const struct victims_cost *b)
{
    if (a->violations_and_highest != b->violations_and_highest)
        return a->violations_and_highest < b->violations_and_highest ? -1 : 1;
    if (a->sum != b->sum) return a->sum < b->sum ? -1 : 1;
    return a->count_and_age < b->count_and_age ? -1 : a->count_and_age > b->count_and_age;
}

struct victims {
    /* Whether each resident of the node is a victim. Only the elements from index `first` on are valid. */
    bool *goes;
    uint32_t first, count, cap;
};

struct preemption_input {
    const struct node_table *nodes;
    const struct residents *residents;
    struct budgets *budgets;
    struct topology *topology;
    /* The affinity and spread constraints that apply to the preempting pod, or NULL if there are none. */
    struct demands *demands;
};
/* Chooses the victims for the pod on this node, stores them in `out`, and returns their cost. Call it for a node that
 * accepts the pod (fit_allowed) but has no space for it. */
struct victims_cost victims_choose(const struct preemption_input *in, uint32_t node,
                                   const struct pod_view *pod, struct victims *out);
/* Returns which affinity or spread constraint would still keep the pod off the node if all evictable residents from
 * index `first` on were gone. */
enum obstacle victims_obstacle(const struct preemption_input *in, uint32_t node, uint32_t first);
/* Returns whether the nominated pod `coming` fits on the node by now. Capacity that is reserved for less important
 * nominated pods counts as free. */
bool victims_are_gone(const struct preemption_input *in, uint32_t node,
                      const struct resident *coming);
void victims_free(struct victims *v);
