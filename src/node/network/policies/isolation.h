/* Which pods of this node are isolated, and by which policies. Pods that the same policies select
 * share a chain for each direction. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_ISOLATION_H
#define LOGSHIP_NODE_NETWORK_POLICIES_ISOLATION_H

#include "node/network/policies/spec.h"
#include "node/network/view/view.h"

struct isolation_chain {
    unsigned number; /* never 0 */
    unsigned count;
    struct policy_spec *specs[]; /* in one order for all chains */
};

struct generation;

/* The policies of a namespace. */
struct isolation_namespace {
    istr name;
    struct policy_spec **specs;
    unsigned count, cap;
    struct map chains[DIRECTIONS]; /* specs -> isolation_chain */
    /* These are for the user: */
    struct generation *loaded, *loading;
    uint64_t retry_ms; /* 0: the last load has not failed */
    struct error failure;
};

/* Where the packets of a pod go. */
struct pod_chains {
    bool known;
    struct generation *generation; /* NULL: they are dropped in each direction that has a chain */
    unsigned chains[DIRECTIONS];
};

struct isolated_pod {
    struct ip ips[2]; /* the first is its key */
    istr ns;
    char *name;
    struct doc *labels;
    bool announced;                       /* by the agent, which also says when it has gone */
    unsigned chains[DIRECTIONS];          /* 0: not isolated */
    struct pod_chains in_kernel, planned; /* for the user */
};

struct isolation {
    struct map pods;                  /* struct ip -> isolated_pod */
    struct map namespaces;            /* name -> struct isolation_namespace */
    unsigned last_chain, last_policy; /* Numbers are never used again. */
    bool outdated;                    /* isolation_update has something to do */
};

void isolation_put_policy(struct isolation *x, struct view_policy *p); /* new, changed or gone */
/* A pod that has its addresses now, or new labels. What the view tells of an address does not
 * replace a pod that the agent has announced there. Returns a former pod of the first address that had
 * another second one, for the caller to free; else NULL. */
struct isolated_pod *isolation_put_pod(struct isolation *x, istr ns, struct str name,
                                       struct mp labels, const struct ip ips[2], bool announced);
/* The pod at this address, which the caller frees; NULL: none that goes. With a name, as the view tells
 * it, only that pod, and only if the agent has not announced it: one that was deleted by force still
 * runs for a while. Without a name, as the agent tells it, whichever is there. */
struct isolated_pod *isolation_take_pod(struct isolation *x, struct ip ip, struct str name);
void isolated_pod_free(struct isolated_pod *p);
/* Finds the chains of all pods. */
void isolation_update(struct isolation *x);
/* NULL: the pod is not isolated. */
struct isolation_namespace *isolation_namespace_of(const struct isolation *x,
                                                   const struct isolated_pod *p);
void isolation_free(struct isolation *x, struct view *view);

#endif
