/* The current masters and the addresses on which they listen, collected from the Raft configuration and from each
 * master's peer status. Use it only on the core thread. */
#pragma once

#include "actors/system/gate_status.h"
#include "master/members/peer_status.h"

struct core;

struct master_place {
    uint64_t id; /* The ID of the master, or 0 if the slot is vacant. */
    bool votes, up;
    char peer[PEER_ADDRESS_MAX];
    /* The addresses for API clients and for nodes, or "" if the master has not reported them yet. */
    char api[PEER_ADDRESS_MAX], node[PEER_ADDRESS_MAX];
};
struct master_places {
    struct master_place slots[GATE_MEMBERS_MAX];
};
void master_places_collect(struct core *core, struct master_places *out);
/* Appends the text of the address cache, which has a line "ID API NODE" for each master. Without this cache, a master
 * that starts while the others are down could not give their addresses to nodes and clients.
 * master_places_fill_from_cache fills in missing addresses from such a text. */
void master_places_put(const struct master_places *places, struct buf *text);
void master_places_fill_from_cache(struct master_places *places, struct str text);
/* Returns whether this master should be advertised to clients. A master that is currently down is still advertised. */
static inline bool master_place_is_listed(const struct master_place *p)
{
    return p->id && p->votes && p->api[0];
}
