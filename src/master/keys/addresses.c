#include "master/keys/addresses.h"

#include "master/core.h"

#include <stdio.h>

void master_places_take(struct core *core, struct master_places *out)
{
    memset(out, 0, sizeof *out);
    for (unsigned slot = 1; slot <= quorum_slots(core->quorum) && slot <= GATE_MEMBERS_MAX;
         slot++) {
        struct quorum_seat seat = quorum_seat(core->quorum, slot);
        struct master_place *p = &out->slots[slot - 1];
        const struct member *other = members_get(&core->members, slot);
        bool own = slot == core->members.self;
        if (!seat.member) continue;
        p->id = seat.member;
        p->votes = seat.votes;
        p->up = quorum_is_up(core->quorum, slot);
        snprintf(p->peer, sizeof p->peer, "%s", seat.address);
        if (!own && !other) continue;
        const struct facts *f = own ? &core->members.own : &other->facts;
        snprintf(p->api, sizeof p->api, "%s", f->api_address);
        snprintf(p->node, sizeof p->node, "%s", f->node_address);
    }
}
