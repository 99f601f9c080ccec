/* Who the masters are now, and where they listen: from the log and from what each says of itself. Core's thread. */
#ifndef LOGSHIP_MASTER_KEYS_ADDRESSES_H
#define LOGSHIP_MASTER_KEYS_ADDRESSES_H

#include "actors/system/gate_status.h"
#include "master/members/peer_status.h"

struct core;

struct master_place {
    uint64_t id; /* 0: nobody holds this slot */
    bool votes, up;
    char peer[PEER_ADDRESS_MAX];
    char api[PEER_ADDRESS_MAX], node[PEER_ADDRESS_MAX]; /* "": it has not said them yet */
};
struct master_places {
    struct master_place slots[GATE_MEMBERS_MAX];
};
void master_places_take(struct core *core, struct master_places *out);
/* The text of the address cache, a line "ID API NODE" for each master. Without it, a master that starts while the
 * others are down could not give their addresses to nodes and clients. master_places_recall fills in missing ones. */
void master_places_put(const struct master_places *places, struct buf *text);
void master_places_recall(struct master_places *places, struct str text);
/* Should clients know it? Also one that is down now. */
static inline bool master_place_is_listed(const struct master_place *p)
{
    return p->id && p->votes && p->api[0];
}

#endif
