#include "master/members/members.h"

#include "base/mem.h"

#include <assert.h>

void members_init(struct members *m, uint64_t self, unsigned count)
{
    assert(count <= STORE_PEERS_MAX);
    *m = (struct members){.self = self, .count = count, .voters = count};
}

void members_change(struct members *m, unsigned count, uint32_t vacant, unsigned voters)
{
    assert(count <= STORE_PEERS_MAX);
    for (unsigned i = 0; i < count; i++) {
        if (!(vacant & ~m->vacant & 1u << i)) continue;
        mem_free(m->slots[i].health_problems);
        m->slots[i] = (struct member){0};
    }
    m->count = count;
    m->vacant = vacant;
    m->voters = voters;
}

static bool members_is_peer(const struct members *m, unsigned i)
{
    return i + 1 != m->self && !(m->vacant >> i & 1);
}

struct member *members_get(struct members *m, uint64_t slot)
{
    return slot == 0 || slot > m->count || !members_is_peer(m, (unsigned)slot - 1)
               ? NULL
               : &m->slots[slot - 1];
}

void members_connection(struct members *m, uint64_t slot, bool up, uint64_t now_ms)
{
    struct member *p = members_get(m, slot);
    if (!p || p->up == up) return;
    p->up = up;
    p->up_ms = now_ms;
    /* `known` is cleared only on a disconnect, not on a connect, because the peer's status may arrive before our own
     * connection is ready. */
    if (!up) p->known = false;
    p->told = false;
}

bool members_take_status_due(struct members *m, uint64_t slot, uint64_t now_ms)
{
    struct member *p = members_get(m, slot);
    if (!p || !p->up || (p->told && now_ms - p->told_ms < MEMBERS_PERIOD_MS)) return false;
    p->told = true;
    p->told_ms = now_ms;
    return true;
}

uint64_t members_status_due_ms(const struct members *m)
{
    uint64_t first_ms = UINT64_MAX;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        const uint64_t due_ms = p->told ? p->told_ms + MEMBERS_PERIOD_MS : 0;
        if (members_is_peer(m, i) && p->up && due_ms < first_ms) first_ms = due_ms;
    }
    return first_ms;
}

void members_changed(struct members *m)
{
    for (unsigned i = 0; i < m->count; i++) m->slots[i].told = false;
}

bool members_receive(struct members *m, uint64_t slot, struct str message, uint64_t now_ms)
{
    struct member *p = members_get(m, slot);
    struct peer_status peer_status;
    if (!p || !peer_status_read(message, &peer_status)) return false;
    p->known = true;
    p->peer_status = peer_status;
    mem_free(p->health_problems);
    p->health_problems = peer_status.health_problems.n ? mem_strndup(peer_status.health_problems.p,
                                                                     peer_status.health_problems.n)
                                                       : NULL;
    p->peer_status.health_problems.p = p->health_problems;
    p->heard_ms = p->seen_ms = now_ms;
    return true;
}

/* A master normally proves that it is alive by sending its status every second. For older versions that send none,
 * being connected is enough. */
uint32_t members_gone(struct members *m, uint64_t now_ms)
{
    uint32_t gone = 0;
    for (unsigned i = 0; i < m->count; i++) {
        struct member *p = &m->slots[i];
        if (!members_is_peer(m, i)) continue;
        if (!p->seen_ms || (p->up && !p->known)) p->seen_ms = now_ms;
        if (!p->served_ms || !p->peer_status.not_serving || (p->up && !p->known))
            p->served_ms = p->seen_ms;
        if (now_ms - p->served_ms >= MEMBERS_GONE_MS) gone |= (uint32_t)1 << i;
    }
    return gone;
}

/* A master that hangs still seems to be connected and to hold the address, so the most recent report counts. */
uint64_t members_address_holder(const struct members *m)
{
    uint64_t holder = 0;
    if (m->own.holds_address) return m->self;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (members_is_peer(m, i) && p->up && p->known && p->peer_status.holds_address &&
            strcmp(p->peer_status.cluster_address, m->own.cluster_address) == 0 &&
            (!holder || p->heard_ms > m->slots[holder - 1].heard_ms))
            holder = i + 1;
    }
    return holder;
}

uint64_t members_awaited_nodes(struct members *m, uint64_t leader_slot)
{
    const struct member *leader = members_get(m, leader_slot);
    return leader ? leader->peer_status.awaited_nodes : m->own.awaited_nodes;
}

uint64_t members_newest_revision(const struct members *m)
{
    uint64_t newest = 0;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (members_is_peer(m, i) && p->up && p->known && p->peer_status.revision > newest)
            newest = p->peer_status.revision;
    }
    return newest;
}

bool member_sends_no_status(const struct member *p, uint64_t now_ms)
{
    return p->up && !p->known && now_ms - p->up_ms >= MEMBERS_SILENT_MS;
}

uint64_t members_supported_level(const struct members *m)
{
    uint64_t least = m->own.format;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (!members_is_peer(m, i)) continue;
        /* A master that has reconnected may be running a different version. */
        uint64_t format = p->up && !p->known ? 0 : p->peer_status.format;
        if (format < least) least = format;
    }
    return least ? least : 1;
}

static bool member_lacks_feature(const struct member *p, enum feature f, uint64_t level,
                                 uint64_t now_ms)
{
    if (feature_table[f].announced == ANNOUNCED_BY_ALL_MASTERS)
        return !peer_status_has_feature(&p->peer_status, f);
    if (!p->up) return false;
    if (p->known) return !peer_status_has_feature(&p->peer_status, f);
    /* Only versions of the first level send no status. At a higher level, silence means a network fault. */
    return level <= LEVEL_FIRST && member_sends_no_status(p, now_ms);
}

static bool members_announce(const struct members *m, enum feature f, uint64_t level,
                             uint64_t now_ms)
{
    if (feature_table[f].announced == ANNOUNCED_NEVER) return false;
    for (unsigned i = 0; i < m->count; i++)
        if (members_is_peer(m, i) && member_lacks_feature(&m->slots[i], f, level, now_ms))
            return false;
    return true;
}

uint32_t members_features(const struct members *m, uint64_t level, uint64_t now_ms)
{
    uint32_t features = 0;
    for (enum feature f = 0; f < FEATURE_COUNT; f++)
        if (level_has_feature(level, f) || members_announce(m, f, level, now_ms))
            features |= feature_bit(f);
    return features;
}
