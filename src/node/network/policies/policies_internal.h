/* The state of NetworkPolicy enforcement, shared by policies.c and table.c. */
#pragma once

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
    struct nft_changes *changes; /* Pending changes to the elements that map pods to chains. */
    char prefix[PREFIX_MAX];     /* The prefix of the names of this node's policy tables. */
    /* The name of the current table, or "" if there is no up-to-date one. */
    char table[NFT_NAME_MAX];
    /* The table is dormant. It still lacks the rules of some pods, and has not replaced the old tables yet. */
    bool asleep;
    /* The load that creates a new table. `table` already holds its name. */
    struct nft_load load;
    struct buf old; /* The names of the tables that the new one replaces. */
    struct list generations;
    unsigned last_generation;
    unsigned working;     /* The number of generations that are being loaded or removed. */
    bool members_changed; /* Group members have changed since the last write. */
    bool notices_changed; /* The notices have changed since they were last reported. */
    bool has_failures;    /* The rules of a namespace have to be tried again. */
    bool closing;
    bool sweeps; /* Groups that no rule uses any longer need to be freed. */
    struct list waiters;
    uv_timer_t write, check;
    unsigned checks; /* The number of checks that were made while has_failures was set. */
    /* The number of open timers and running loads. The struct is freed when it reaches 0. */
    unsigned open;
};

/* Continues updating the table after a load has ended. It is implemented in policies.c. */
void policies_load_ended(struct policies *p);

/* Updates the kernel's table as far as the finished loads allow, and starts further loads. After a failure, the caller
 * must call policies_table_abandon. This and the other policies_table_* functions are implemented in table.c. */
int policies_table_change(struct policies *p, struct error *err);
/* Forgets the current nftables table, so that the next change creates a new one. An active table stays in effect until
 * it is replaced, and a dormant one is deleted. */
void policies_table_abandon(struct policies *p);
int policies_table_drop(struct policies *p, struct error *err);
/* Returns whether the pod's current rules are in effect. */
bool policies_table_serves(const struct policies *p, const struct isolated_pod *pod);
/* Queues the removal of the pod's elements for the next change. */
void policies_table_forget(struct policies *p, struct isolated_pod *pod);
