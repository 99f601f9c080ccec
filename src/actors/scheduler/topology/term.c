#include "actors/scheduler/topology/term.h"

#include "base/mem.h"

#include <assert.h>

bool term_selects(const struct term *t, istr ns, struct mp ns_labels, struct mp labels)
{
    for (uint32_t i = 0; i < t->peers_count; i++)
        if (!peers_include(&t->peers[i], ns, ns_labels, labels)) return false;
    return true;
}

/* Updates `levels` after the number of peers in one domain has changed from `from` to `to`. */
static void term_move_level(struct term *t, uint32_t from, uint32_t to)
{
    if (to >= t->levels_cap) {
        uint32_t cap = to + to / 2 + 4;
        t->levels = mem_resize(t->levels, cap * sizeof *t->levels);
        memset(t->levels + t->levels_cap, 0, (cap - t->levels_cap) * sizeof *t->levels);
        t->levels_cap = cap;
    }
    if (from) t->levels[from]--;
    if (to) t->levels[to]++;
    t->filled += (to > 0) - (from > 0);
    if (!t->filled) return;
    if (to && to < t->lowest) t->lowest = to;
    while (!t->levels[t->lowest]) t->lowest++;
}

uint32_t term_least(const struct term *t)
{
    return t->filled < t->counted->alive || !t->filled ? 0 : t->lowest;
}

void term_count(struct term *t, const struct term_change *c)
{
    uint32_t domain = domain_of(t->domains, c->node);
    if (domain == NO_DOMAIN || (t->counted && !counted_nodes_has(t->counted, c->node))) return;
    struct domain_count *e = domain_counts_at(&t->counts, domain);
    assert((int64_t)e->pods + c->pods >= 0 && (int64_t)e->repelling + c->repelling >= 0);
    uint32_t before = e->pods;
    e->pods = (uint32_t)(e->pods + c->pods);
    e->repelling = (uint32_t)(e->repelling + c->repelling);
    t->attractive -= e->preference > 0;
    e->preference += c->preference;
    t->attractive += e->preference > 0;
    t->pods += (uint64_t)c->pods;
    if (t->counted && c->pods) term_move_level(t, before, e->pods);
    if (!c->at) return;
    t->changed = c->at;
    if (c->pods > 0) t->rose = c->at;
    if (c->pods < 0 || c->repelling < 0) t->fell = c->at;
}
