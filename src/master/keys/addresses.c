#include "master/keys/addresses.h"

#include "master/core.h"

#include <inttypes.h>
#include <stdio.h>

void master_places_collect(struct core *core, struct master_places *out)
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
        const struct peer_status *f = own ? &core->members.own : &other->peer_status;
        snprintf(p->api, sizeof p->api, "%s", f->api_address);
        snprintf(p->node, sizeof p->node, "%s", f->node_address);
    }
}

void master_places_put(const struct master_places *places, struct buf *text)
{
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct master_place *p = &places->slots[i];
        if (p->id && p->api[0]) buf_printf(text, "%" PRIu64 " %s %s\n", p->id, p->api, p->node);
    }
}

void master_places_fill_from_cache(struct master_places *places, struct str text)
{
    for (struct str line, number, api; str_split(&text, '\n', &line);) {
        uint64_t id;
        if (!str_split(&line, ' ', &number) || !str_to_u64(number, &id) ||
            !str_split(&line, ' ', &api) || !api.n || !line.n)
            continue;
        for (unsigned i = 0; id && i < GATE_MEMBERS_MAX; i++) {
            struct master_place *p = &places->slots[i];
            if (p->id != id || p->api[0]) continue;
            snprintf(p->api, sizeof p->api, "%.*s", STR_ARGS(api));
            snprintf(p->node, sizeof p->node, "%.*s", STR_ARGS(line));
        }
    }
}
