/* This master's view of the other masters: the peer status that each one last sent (peer_status.h), and when. This code
 * does no I/O. The core supplies its input (core/member_exchange.c) and bases decisions on it. Use it only on the core
 * thread. */
#pragma once

#include "master/members/peer_status.h"
#include "store/store.h"

enum {
    MEMBERS_PERIOD_MS = 1000, /* The interval between two status messages to a master. */
    /* A master that is connected for this long without sending a status runs an older version that sends none. */
    MEMBERS_SILENT_MS = 3000,
    /* A master that has not served for this long counts as gone. This is longer than a restart takes. */
    MEMBERS_GONE_MS = 5000,
};

/* The master in one member slot. Its last peer status is kept when the connection is lost. */
struct member {
    bool up;        /* The master is connected. */
    bool known;     /* The master has sent its status since it last connected. */
    uint64_t up_ms; /* The monotonic time at which `up` last changed. */
    struct peer_status peer_status;
    /* The owned copy of the text that peer_status.health_problems points to, or NULL. */
    char *health_problems;
    uint64_t heard_ms; /* The monotonic time at which the master's last status arrived. */
    /* When the master was last known to be alive. Initially, it is the time of the first check. */
    uint64_t seen_ms;
    uint64_t served_ms; /* When the master was last known to be serving clients. */
    /* The master has been sent our current status, apart from the clock and state fields. */
    bool told;
    uint64_t told_ms;
};

struct members {
    uint64_t self;   /* This master's own slot. */
    unsigned count;  /* The number of slots. They are numbered from 1. */
    uint32_t vacant; /* A mask in which bit k-1 is set if slot k is vacant. */
    unsigned voters; /* The number of voting masters. */
    struct peer_status own;
    /* Indexed by slot minus 1. The entry for this master's own slot is unused. */
    struct member slots[STORE_PEERS_MAX];
};

void members_init(struct members *m, uint64_t self, unsigned count);
/* Updates the membership after masters were added or removed, and resets the slots that have become vacant. */
void members_change(struct members *m, unsigned count, uint32_t vacant, unsigned voters);
static inline unsigned members_majority(const struct members *m)
{
    return m->voters / 2 + 1;
}
/* Returns the master in `slot`, or NULL if the slot is our own, vacant or out of range. */
struct member *members_get(struct members *m, uint64_t slot);
void members_connection(struct members *m, uint64_t slot, bool up, uint64_t now_ms);
/* Returns whether our status must be sent to the master in `slot` now. If so, it records the status as sent. */
bool members_take_status_due(struct members *m, uint64_t slot, uint64_t now_ms);
/* Returns when our status must next be sent to some master, which is 0 if it has changed. */
uint64_t members_status_due_ms(const struct members *m);
/* Marks our own status as changed, so that every master is sent it on the next tick. */
void members_changed(struct members *m);
/* Stores the peer status that the master in `slot` has sent. Returns false if the message is not a peer status. */
bool members_receive(struct members *m, uint64_t slot, struct str message, uint64_t now_ms);
/* Returns the masters that have been silent or have rejected clients for MEMBERS_GONE_MS, as a mask in which bit k-1
 * stands for slot k. Call it on every tick. */
uint32_t members_gone(struct members *m, uint64_t now_ms);
/* Returns the slot of the master that holds the cluster's floating address, or 0 if no connected master does. */
uint64_t members_address_holder(const struct members *m);
/* Returns the number of nodes that the leader has not heard from yet. */
uint64_t members_awaited_nodes(struct members *m, uint64_t leader_slot);
/* Returns the highest revision that any other connected master has reported. */
uint64_t members_newest_revision(const struct members *m);
/* Returns the highest level (proto/log/features.h) that all masters support. A master that has not sent its status
 * since it last connected counts as LEVEL_FIRST, because it may have been restarted with an older version. */
uint64_t members_supported_level(const struct members *m);
/* Returns the set of features that a cluster at this level has, including those that its masters announce by name. */
uint32_t members_features(const struct members *m, uint64_t level, uint64_t now_ms);
/* Returns whether the master is connected but runs an older version that sends no peer status. Nothing is known about
 * such a master, and that is not an error. */
bool member_sends_no_status(const struct member *p, uint64_t now_ms);
