/* The topology holds the scheduler's state for inter-pod affinity, anti-affinity and topology spread constraints. It is
 * updated incrementally as pods and nodes are added and removed.
 *
 * A rule group consists of all pods in one namespace that have the same labels and rules. Each group lists the terms
 * (term.h) that count its pods. Placing a pod therefore updates only a few counters, and the demands (demands.h) of a
 * pending pod are readily available. None of this is tracked until the first pod with such rules appears. The topology
 * is used only on the core thread.
 *
 * topology.c tracks pods and nodes, rule_groups.c maintains the groups, and term.c maintains the counters. */
#pragma once

#include "actors/scheduler/nodes/spread.h"
#include "actors/scheduler/topology/demands.h"

enum { FEW_DOMAINS_MAX = 64, STEPS_MAX = 64 };
struct topology {
    struct node_table *nodes;
    bool active;
    struct map namespaces; /* Maps each namespace's name to its object. */
    struct map domains;    /* Maps each topology key to its struct domains. */
    struct map counted_nodes, terms, groups;
    struct selector_index selectors; /* An index of the label selectors of all terms. */
    struct spread labels;            /* The number of rule groups that have each label. */
    struct list idle; /* The groups that have no placed pods, most recently used first. */
    uint32_t idle_count;
    /* The number of terms that have no users but are still listed by groups. */
    uint32_t retired_count;
    uint32_t namespace_terms; /* The number of terms that select namespaces by label. */
    /* Incremented whenever the demands between groups change, which invalidates the cached demands. */
    uint64_t rules_version;
    uint64_t layout; /* Incremented whenever a node may have moved to another domain. */
    /* The value of `at` when the domains of a node or the labels of a namespace last changed. */
    uint64_t laid_out_at;
    /* The current logical time, which is the sequence number of the node table. Set it before applying a change. */
    uint64_t at;
    /* A topology key with more domains than this does not get a heap per domain (ranking_partition.h). This limit and
     * steps_max affect only how long a search takes, never which node it chooses. */
    uint32_t few_domains_max;
    /* The number of nodes that a search may skip one by one. It is at most STEPS_MAX. */
    uint32_t steps_max;
};

void topology_init(struct topology *t, struct node_table *nodes);
void topology_clear(struct topology *t); /* Frees everything except the node table. */

/* Records that `pods` pods with this view were placed on a node or, if `pods` is negative, are about to be removed from
 * it. `leaving` is the change in the number of such pods that are being deleted. Returns whether the change may unblock
 * pending pods that have rules about other pods. */
bool topology_count(struct topology *t, uint32_t node, const struct pod_view *pod, int64_t pods,
                    int64_t leaving);
/* Returns the pod's demands, ready for a search, or NULL if other pods do not constrain its placement. The result is
 * valid until the topology changes. */
struct demands *topology_demands(struct topology *t, const struct pod_view *pod);
/* Returns whether anything has changed since the logical time `since` that may make a pod with these demands
 * schedulable. */
bool topology_may_unblock(const struct topology *t, const struct demands *d, uint64_t since);

/* Returns whether, since the logical time `since`, the outcome of these demands may have changed for a node that has
 * not changed itself. */
bool topology_affects_other_nodes(const struct topology *t, const struct demands *d,
                                  uint64_t since);
/* Temporarily counts a pod with this view as removed from the node (`pods` is -1), or puts it back (1). Until all such
 * pods have been put back, only demands_refresh and demands_obstacle may be called. Pods that are being deleted are
 * removed first. */
void topology_suppose(struct topology *t, uint32_t node, const struct pod_view *pod, int pods);

/* Call topology_node_leaves before, and topology_node_joins after, a node's labels or taints change or its object is
 * created or removed. */
void topology_node_leaves(struct topology *t, uint32_t node);
void topology_node_joins(struct topology *t, uint32_t node);
/* Adds or updates a namespace, or removes it if `after` is NULL. Returns whether the change may make a pending pod
 * schedulable. */
bool topology_namespace_changed(struct topology *t, istr name, struct object *after);

/* Returns a copy of the demands that keeps their terms alive, for a ranking that outlives one search. The caller
 * releases it with topology_drop_demands. */
struct demands *topology_keep_demands(const struct demands *d);
void topology_drop_demands(struct topology *t, struct demands *d);
struct domains *topology_domains(struct topology *t, istr key);
void topology_drop_domains(struct topology *t, struct domains *d);
