/* The set of nodes whose pods count toward a topology spread constraint. Kubernetes calls them eligible nodes.
 *
 * A node counts if it has the topology keys of all the pod's constraints. If the constraint requires it, the node must
 * also match the pod's node selector and node affinity, and have no taint that the pod does not tolerate. A domain
 * without any counted node is ignored too. Pods with equal constraints share one set. This code does no I/O and runs on
 * the core thread. */
#pragma once

#include "actors/scheduler/nodes/domains.h"
#include "actors/scheduler/pods/pod_rules.h"

struct counted_nodes {
    struct digest id;
    uint32_t refs;
    struct domains *domains; /* The domains of the constraint's own topology key. */
    /* The domains of the first key in the node selector, which narrow the search, or NULL if there is none. */
    struct domains *selected;
    istr *keys; /* The topology keys of all the pod's constraints of the same kind. */
    uint32_t key_count;
    /* A copy of the pod's node selector, affinity and tolerations, so that the set can outlive the pod. */
    struct buf filter;
    struct mp selector, affinity, tolerations;
    bool honors_taints;
    bool *has; /* Whether each node is in the set, indexed by node. */
    uint32_t has_cap;
    uint32_t *nodes; /* The number of counted nodes in each domain, indexed by domain. */
    uint32_t nodes_cap;
    uint32_t alive; /* The number of domains that have at least one counted node. */
};

/* One topology spread constraint and the pod that has it. Together they determine which nodes count. */
struct pod_constraint {
    const struct pod_view *pod;
    const struct pod_rule *rule;
};
struct digest counted_nodes_id(const struct pod_constraint *of);
struct counted_nodes *counted_nodes_new(const struct pod_constraint *of, struct domains *domains);
void counted_nodes_free(struct counted_nodes *n);
/* Adds the node to the set if it counts. The node must already have been added to n->domains. */
void counted_nodes_add(struct counted_nodes *n, uint32_t node, const struct object *object);
void counted_nodes_remove(struct counted_nodes *n, uint32_t node);
static inline bool counted_nodes_has(const struct counted_nodes *n, uint32_t node)
{
    return node < n->has_cap && n->has[node];
}
