/* What this master knows of the others: the facts that each has sent (facts.h), and when. Pure: the
 * core feeds it (core/member_exchange.c), and decisions are made from it. Core's thread. */
#ifndef LOGSHIP_MASTER_MEMBERS_MEMBERS_H
#define LOGSHIP_MASTER_MEMBERS_MEMBERS_H

#include "master/members/peer_status.h"
#include "store/store.h"

enum {
    MEMBERS_PERIOD_MS = 1000, /* between two messages to a master */
    MEMBERS_SILENT_MS = 3000, /* connected for so long without facts: a build that sends none */
    MEMBERS_GONE_MS = 5000,   /* longer than a restart takes */
};

/* A member slot. Facts stay when the connection is lost: they are what the master said last. */
struct member {
    bool up;        /* connected */
    bool known;     /* has sent facts since it was connected */
    uint64_t up_ms; /* monotonic time since which it is connected */
    struct peer_status peer_status;
    char *health_problems; /* the bytes of facts.concerns, or NULL */
    uint64_t heard_ms;     /* monotonic time of the last facts */
    uint64_t seen_ms;      /* when it last answered; at first, when this master began to look */
    uint64_t served_ms;    /* when it last did not refuse clients */
    bool told;             /* it has our facts as they are now, but for the clock and the state */
    uint64_t told_ms;
};

struct members {
    uint64_t self;   /* our slot */
    unsigned count;  /* of slots, from 1 on */
    uint32_t vacant; /* bit k-1: nobody holds slot k */
    unsigned voters; /* masters that vote */
    struct peer_status own;
    struct member slots[STORE_PEERS_MAX]; /* by slot - 1; our own is not used */
};

void members_init(struct members *m, uint64_t self, unsigned count);
/* Masters were added or removed. */
void members_change(struct members *m, unsigned count, uint32_t vacant, unsigned voters);
static inline unsigned members_majority(const struct members *m)
{
    return m->voters / 2 + 1;
}
/* NULL: our own slot, or one that nobody holds. */
struct member *members_get(struct members *m, uint64_t slot);
void members_connection(struct members *m, uint64_t slot, bool up, uint64_t now_ms);
/* True: our facts must be sent to this master now. Also records that they were sent. */
bool members_take_due(struct members *m, uint64_t slot, uint64_t now_ms);
void members_changed(struct members *m); /* our own facts: everyone gets them at the next tick */
/* False: the message holds no facts. */
bool members_receive(struct members *m, uint64_t slot, struct str message, uint64_t now_ms);
/* The masters that have been silent, or have refused clients, for MEMBERS_GONE_MS, as a mask: bit k-1 is slot k.
 * Call it at each tick. */
uint32_t members_gone(struct members *m, uint64_t now_ms);
uint64_t members_newest_revision(const struct members *m); /* of those that are connected */
/* Returns the highest level (proto/log/features.h) that all masters support. A master that has not sent its status
 * since it last connected counts as LEVEL_FIRST, because it may have been restarted with an older version. */
uint64_t members_supported_level(const struct members *m);
/* Returns the set of features that a cluster at this level has, including those that its masters announce by name. */
uint32_t members_features(const struct members *m, uint64_t level, uint64_t now_ms);
/* Connected, but of a build that sends no facts: nothing is known about it, which is no error. */
bool member_is_silent(const struct member *p, uint64_t now_ms);

#endif
