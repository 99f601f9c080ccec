/* The sets and chains of one namespace, as its policies were at one moment.
 *
 * A generation is added to the node's table on a thread of its own, and has no effect until pods are led to
 * its chains. So a namespace whose rules take long to load, or are refused, holds up only its own pods. A
 * policy that nft refuses still isolates its pods, and allows nothing. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_GENERATION_H
#define LOGSHIP_NODE_NETWORK_POLICIES_GENERATION_H

#include "node/network/netfilter/nft_load.h"
#include "node/network/policies/groups.h"
#include "node/network/policies/isolation.h"
#include "node/network/report/notices.h"

struct generation_policy {
    struct view_object object;
    struct buf rules;
};

/* In the list `uses` of a group. */
struct generation_group {
    struct list link;
    struct generation *generation;
    struct group *group;
    char set_names[2][NFT_NAME_MAX];
};

struct generation {
    unsigned number;
    unsigned last_chain; /* It has all chains of its namespace up to this number. */
    struct nft_load load;
    struct nft_changes *changes; /* of its groups' members, since it was made */
    struct nft_set *sets;        /* two for each group */
    struct generation_group *groups;
    size_t group_count;
    struct buf removal;
    /* These belong to the thread while it loads: */
    struct generation_policy *policies;
    size_t policy_count;
    struct notices notices; /* about the policies that nft refuses */
    /* These are for the owner: */
    struct list link;
    void *owner;
    struct isolation_namespace *ns;
    enum { GENERATION_LOADING, GENERATION_LOADED, GENERATION_ENDING } state;
    unsigned pod_count; /* of the pods that the kernel leads to its chains */
};

struct generation *generation_new(const char *table, unsigned number, const struct isolation *x,
                                  struct isolation_namespace *ns, struct groups *groups);
/* Both end with a call of load.done, and with the result in load.rc. */
void generation_load(struct generation *g, uv_loop_t *loop);
void generation_unload(struct generation *g, uv_loop_t *loop);
/* It no longer follows the members of its groups. */
void generation_leave_groups(struct generation *g);
void generation_free(struct generation *g); /* The kernel keeps what it has. */

/* A member of a group has come or gone: notes it in the `changes` of each generation with the group. */
void generations_change_member(const struct group *group, const struct group_member *m, bool added);

#endif
