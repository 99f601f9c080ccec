#include "actors/scheduler/ranking/ranking_partition.h"

#include "base/mem.h"

/* The limit on the number of heaps for all topology keys combined. A key that would exceed it is treated as having many
 * domains. */
enum { HEAPS_MAX = 256 };

/* The same topology key can appear in several constraints. */
static bool is_listed(struct domains *const *list, uint32_t count, const struct domains *d)
{
    for (uint32_t i = 0; i < count; i++)
        if (list[i] == d) return true;
    return false;
}

/* Stores each topology key that has few domains in `list` once, and returns their number. */
static uint32_t list_keys(const struct demands *d, struct domains **list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < d->count; i++)
        if (!d->of[i].many_domains && !is_listed(list, count, d->of[i].term->domains))
            list[count++] = d->of[i].term->domains;
    return count;
}

void partition_mark_demands(const struct topology *t, struct demands *d)
{
    mem_auto struct domains **keys = mem_alloc((d->count + 1) * sizeof(struct domains *));
    uint32_t count = 0;
    uint64_t heaps = 1;
    for (uint32_t i = 0; i < d->count; i++) {
        struct domains *domains = d->of[i].term->domains;
        bool listed = is_listed(keys, count, domains);
        uint64_t more = heaps * (domains->alive + 1);
        d->of[i].many_domains =
            !listed && (domains->alive > t->few_domains_max || more > HEAPS_MAX);
        if (listed || d->of[i].many_domains) continue;
        keys[count++] = domains;
        heaps = more;
    }
}

uint64_t partition_id(const struct demands *d, bool fine)
{
    mem_auto struct domains **keys = mem_zalloc((d->count + 1) * sizeof(struct domains *));
    uint32_t count = list_keys(d, keys);
    struct digest_part parts[] = {{keys, count * sizeof(struct domains *)},
                                  {&d->id, fine ? sizeof d->id : 0}};
    return digest_of_parts(parts, 2).lane[0] | 1;
}

struct ranking_partition *partition_new(struct topology *t, const struct demands *d, bool fine)
{
    struct ranking_partition *p = mem_new(struct ranking_partition);
    p->topology = t;
    p->keys = mem_alloc((d->count + 1) * sizeof(struct domains *));
    p->key_count = list_keys(d, p->keys);
    for (uint32_t i = 0; i < p->key_count; i++) topology_domains(t, p->keys[i]->key);
    p->fine = fine ? topology_keep_demands(d) : NULL;
    return p;
}

void partition_clear(struct ranking_partition *p)
{
    void *mark;
    for (size_t i = 0; (mark = map_next(&p->heaps, &i));) mem_free(mark);
    map_free(&p->heaps);
    p->layout = p->topology->layout;
}

void partition_free(struct ranking_partition *p)
{
    partition_clear(p);
    for (uint32_t i = 0; i < p->key_count; i++) topology_drop_domains(p->topology, p->keys[i]);
    if (p->fine) topology_drop_demands(p->topology, p->fine);
    mem_free(p->keys);
    mem_free(p);
}

struct heap_mark { /* The properties that all nodes of one heap share. */
    uint32_t heap;
    uint32_t of[];
};

/* Returns the properties of the node's domain that determine whether a constraint of a fine partition holds. The
 * constraint itself is evaluated later, because its limits can change at any time. */
static uint32_t fine_mark(const struct demand *d, uint32_t node)
{
    const struct domain_count *domain = demand_domain(d, node);
    if (d->kind == RULE_SPREAD) return domain ? domain->pods + 1 : 0;
    if (d->kind == RULE_AFFINITY) return domain ? 1 + (domain->pods > 0) : 0;
    return 0;
}

uint32_t partition_heap(struct ranking_partition *p, uint32_t node)
{
    uint32_t fine = p->fine ? p->fine->count : 0, width = 0;
    uint32_t few[16], *mark = few;
    if (1 + p->key_count + fine > 16) mark = mem_alloc((1 + p->key_count + fine) * sizeof *mark);
    mark[width++] = p->topology->nodes->rows[node].zone;
    for (uint32_t i = 0; i < p->key_count; i++) mark[width++] = domain_of(p->keys[i], node);
    for (uint32_t i = 0; i < fine; i++)
        if (p->fine->of[i].many_domains) mark[width++] = fine_mark(&p->fine->of[i], node);
    struct heap_mark *known = map_get(&p->heaps, mark, width * sizeof *mark);
    if (!known) {
        known = mem_alloc(sizeof *known + width * sizeof *mark);
        known->heap = (uint32_t)p->heaps.count;
        memcpy(known->of, mark, width * sizeof *mark);
        map_put(&p->heaps, known->of, width * sizeof *mark, known);
    }
    if (mark != few) mem_free(mark);
    return known->heap;
}

bool partition_forbids(const struct ranking_partition *p, uint32_t node)
{
    for (uint32_t i = 0; p->fine && i < p->fine->count; i++) {
        const struct demand *d = &p->fine->of[i];
        if (!d->many_domains || d->kind == RULE_SPREAD || d->kind == RULE_AFFINITY) continue;
        if (!demand_allows(d, demand_domain(d, node))) return true;
    }
    return false;
}

int64_t partition_cost(const struct ranking_partition *p, uint32_t node)
{
    int64_t cost = 0;
    for (uint32_t i = 0; p->fine && i < p->fine->count; i++)
        if (p->fine->of[i].many_domains)
            cost += demand_cost(&p->fine->of[i], demand_domain(&p->fine->of[i], node));
    return cost;
}
