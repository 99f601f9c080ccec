#include "actors/scheduler/topology/domain_counts.h"

#include "base/mem.h"

static struct domain_count *domain_counts_find(const struct domain_counts *t, uint32_t domain)
{
    uint32_t i = (domain * 0x9e3779b1U) >> 7 & (t->cap - 1);
    while (t->entries[i].domain && t->entries[i].domain != domain + 1) i = (i + 1) & (t->cap - 1);
    return &t->entries[i];
}

const struct domain_count *domain_counts_get(const struct domain_counts *t, uint32_t domain)
{
    static const struct domain_count none = {0};
    if (!t->cap) return &none;
    return domain_counts_find(t, domain);
}

/* Rebuilds the table. Entries whose counts have dropped to zero are removed only here. */
static void domain_counts_grow(struct domain_counts *t)
{
    struct domain_counts old = *t;
    uint32_t live = 0, cap = 8;
    for (uint32_t i = 0; i < old.cap; i++) live += !domain_count_is_zero(&old.entries[i]);
    while (cap < (live + 1) * 2) cap *= 2;
    *t = (struct domain_counts){mem_zalloc(cap * sizeof *t->entries), cap, live};
    for (uint32_t i = 0; i < old.cap; i++)
        if (!domain_count_is_zero(&old.entries[i]))
            *domain_counts_find(t, old.entries[i].domain - 1) = old.entries[i];
    mem_free(old.entries);
}

struct domain_count *domain_counts_at(struct domain_counts *t, uint32_t domain)
{
    if ((t->used + 1) * 4 > t->cap * 3) domain_counts_grow(t);
    struct domain_count *e = domain_counts_find(t, domain);
    if (!e->domain) {
        e->domain = domain + 1;
        t->used++;
    }
    return e;
}

void domain_counts_free(struct domain_counts *t)
{
    mem_free(t->entries);
    *t = (struct domain_counts){0};
}
