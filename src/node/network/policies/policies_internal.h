/* What policies.c and table.c share. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_POLICIES_INTERNAL_H
#define LOGSHIP_NODE_NETWORK_POLICIES_POLICIES_INTERNAL_H

#include "node/network/policies/generation.h"
#include "node/network/policies/policies.h"

enum { PREFIX_MAX = NFT_NAME_MAX - 12 };

struct policies {
    struct view *view;
    struct view_listener listener;
    struct reporter *reporter;
    struct groups groups;
    struct isolation isolation;
    struct nft *nft;
    struct nft_changes *changes; /* of the pods' elements */
    char prefix[PREFIX_MAX];     /* of the names of this node's tables */
    char table[NFT_NAME_MAX];    /* "": none that is up to date */
    bool asleep;          /* The table lacks the rules of some pods, and replaces none yet. */
    struct nft_load load; /* of a new table, which `table` names already */
    struct buf old;       /* the names of the tables that it replaces */
    struct list generations;
    unsigned last_generation;
    unsigned working;     /* generations that are being loaded or removed */
    bool members_changed; /* since the last write */
    bool notices_changed; /* likewise */
    bool has_failures;    /* The rules of a namespace have to be tried again. */
    bool closing;
    bool sweeps; /* groups that no rule uses are to be freed */
    struct list waiters;
    uv_timer_t write, check;
    unsigned open; /* timers, and loads */
};

/* policies.c: a load has ended, and the table can be brought further. */
void policies_load_ended(struct policies *p);

/* table.c: brings the kernel's table up to date as far as the loads that have ended allow, and begins
 * further ones. After a failure, call policies_table_abandon. */
int policies_table_change(struct policies *p, struct error *err);
/* Forgets the table, so that the next change makes a new one. One that is in force stays until then. */
void policies_table_abandon(struct policies *p);
int policies_table_drop(struct policies *p, struct error *err);
/* Are the rules in force that the pod has now? */
bool policies_table_serves(const struct policies *p, const struct isolated_pod *pod);
/* Removes the pod's elements with the next change. */
void policies_table_forget(struct policies *p, struct isolated_pod *pod);

#endif
