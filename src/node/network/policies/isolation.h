/* Tracks which pods on this node are isolated, and by which NetworkPolicies. Pods that are selected by the same
 * policies share one chain for each direction. Nothing here does I/O. */
#pragma once

#include "node/network/policies/spec.h"
#include "node/network/view/view.h"

struct isolation_chain {
    unsigned number; /* The chain's number, which is never 0. */
    unsigned count;
    /* The chain's policies. All chains list policies in the same order. */
    struct policy_spec *specs[];
};

struct generation;

/* The policies and chains of one namespace. */
struct isolation_namespace {
    istr name;
    struct policy_spec **specs;
    unsigned count, cap;
    /* Maps an array of policy_spec pointers to its struct isolation_chain. */
    struct map chains[DIRECTIONS];
    /* The remaining fields are maintained by table.c. */
    struct generation *loaded, *loading;
    /* When to retry after a failed load, or 0 if the last load did not fail. */
    uint64_t retry_ms;
    struct error failure;
};

/* The chains that filter a pod's packets. */
struct pod_chains {
    bool known;
    /* The generation that holds the chains. If it is NULL, packets are dropped in each direction that has a chain
     * number. */
    struct generation *generation;
    unsigned chains[DIRECTIONS];
};

struct isolated_pod {
    struct ip ips[2]; /* The pod's addresses. The first is its key in isolation.pods. */
    istr ns;
    char *name;
    struct doc *labels;
    /* The agent has announced this pod, and will also report when it is gone. */
    bool announced;
    /* The chain number for each direction, or 0 if the pod is not isolated in it. */
    unsigned chains[DIRECTIONS];
    /* The pod's chains in the kernel, and those in the generation that was started last. table.c maintains both. */
    struct pod_chains in_kernel, planned;
};

struct isolation {
    struct map pods;       /* Maps a pod's first address (struct ip) to its struct isolated_pod. */
    struct map namespaces; /* Maps a namespace's name to its struct isolation_namespace. */
    /* The last numbers given to a chain and to a policy. Numbers are never reused. */
    unsigned last_chain, last_policy;
    bool outdated; /* Pods or policies have changed since the last isolation_update. */
};

/* Updates the state for a policy that was added, changed or deleted. */
void isolation_put_policy(struct isolation *x, struct view_policy *p);
/* Adds a pod that has received its addresses, or updates its labels. `announced` says that the pod comes from the agent
 * and not from the view. A pod from the view never replaces a different pod that the agent has announced at that
 * address.
 *
 * If the previous entry for the first address had a different second address, returns that entry for the caller to
 * free. Otherwise returns NULL. */
struct isolated_pod *isolation_put_pod(struct isolation *x, istr ns, struct str name,
                                       struct mp labels, const struct ip ips[2], bool announced);
/* Removes the pod at this address and returns it for the caller to free. Returns NULL if no pod is removed.
 *
 * For a deletion in the view, pass the pod's name. Only that pod is then removed, and only if the agent has not
 * announced it, because a force-deleted pod keeps running for a while. For a report from the agent, pass an empty name,
 * which removes whichever pod has the address. */
struct isolated_pod *isolation_take_pod(struct isolation *x, struct ip ip, struct str name);
void isolated_pod_free(struct isolated_pod *p);
/* Recomputes the chains of all pods, if anything has changed. */
void isolation_update(struct isolation *x);
/* Returns the pod's namespace, or NULL if the pod is not isolated. */
struct isolation_namespace *isolation_namespace_of(const struct isolation *x,
                                                   const struct isolated_pod *p);
void isolation_free(struct isolation *x, struct view *view);
