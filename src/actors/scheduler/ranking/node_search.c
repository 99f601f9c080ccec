#include "actors/scheduler/ranking/node_search.h"

/* --- the score of a node --- */

static struct worth worth_of(const struct node_search *s, const struct heap_item *item)
{
    struct partition_key key = ranking_partition_key(item->key);
    uint32_t zone = s->world->nodes->rows[item->index].zone;
    return (struct worth){.index = item->index,
                          .taints = key.taints,
                          .cost = key.cost,
                          .same = key.same,
                          .same_in_zone = spread_in_zone(s->world->spread, s->owner, zone),
                          .load = item->tiebreak};
}

bool search_is_improved_by(const struct node_search *s, const struct worth *a)
{
    const struct worth *b = &s->best;
    if (b->index < 0) return true;
    if (a->taints != b->taints) return a->taints < b->taints;
    if (a->cost != b->cost) return a->cost < b->cost;
    if (a->same != b->same) return a->same < b->same;
    if (a->same_in_zone != b->same_in_zone) return a->same_in_zone < b->same_in_zone;
    if (a->load != b->load) return a->load < b->load;
    return node_table_before(s->world->nodes, (uint32_t)a->index, (uint32_t)b->index);
}

static void search_offer(struct node_search *s, const struct worth *w)
{
    if (search_is_improved_by(s, w)) s->best = *w;
}

int64_t few_domains_cost(const struct demands *d, uint32_t node)
{
    int64_t cost = 0;
    for (uint32_t i = 0; i < d->count; i++)
        if (!d->of[i].many_domains) cost += demand_cost(&d->of[i], demand_domain(&d->of[i], node));
    return cost;
}

bool few_domains_allow(const struct demands *d, uint32_t node)
{
    for (uint32_t i = 0; i < d->count; i++)
        if (!d->of[i].many_domains && !demand_allows(&d->of[i], demand_domain(&d->of[i], node)))
            return false;
    return true;
}

/* --- near peers --- */

/* Visits the domains with peers if the demand is required affinity, and otherwise those with a negative cost. */
static void search_domains(struct node_search *s, const struct demand *d, node_visit_fn *visit,
                           void *ctx)
{
    enum { SLOTS_PER_STEP = 16 };
    const struct domain_counts *counts = &d->term->counts;
    for (uint32_t i = 0; i < counts->cap && s->steps <= s->steps_max; i++) {
        const struct domain_count *e = &counts->entries[i];
        s->steps += i % SLOTS_PER_STEP == SLOTS_PER_STEP - 1;
        if (!e->domain || (d->kind == RULE_AFFINITY ? !e->pods : demand_cost(d, e) >= 0)) continue;
        for (uint32_t n = domain_first(d->term->domains, e->domain - 1);
             n != NO_NODE && s->steps <= s->steps_max; n = domain_next(d->term->domains, n)) {
            s->steps++;
            visit(ctx, n);
        }
    }
}

static bool demand_attracts(const struct demand *d)
{
    if (d->kind == RULE_PREFERRED_AFFINITY) return d->weight > 0;
    return d->kind == RULE_PREFERRED_BY_OTHERS && d->term->attractive;
}

bool search_near_peers(struct node_search *s, node_visit_fn *visit, void *ctx)
{
    const struct demands *all = s->demands;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct demand *d = &all->of[i];
        if (!d->many_domains || d->kind != RULE_AFFINITY || d->first) continue;
        search_domains(s, d, visit, ctx);
        return true;
    }
    for (uint32_t i = 0; i < all->count; i++)
        if (all->of[i].many_domains && demand_attracts(&all->of[i]))
            search_domains(s, &all->of[i], visit, ctx);
    return false;
}

/* --- with a fine partition --- */

void search_tops(struct node_search *s)
{
    for (uint32_t h = 0; h < s->ranking->heap_count; h++) {
        const struct node_heap *heap = &s->ranking->heaps[h];
        if (!heap->count || heap->items[0].key == UNFIT) continue;
        uint32_t top = heap->items[0].index;
        if (demands_obstacle(s->demands, top)) continue;
        struct worth w = worth_of(s, &heap->items[0]);
        w.cost += few_domains_cost(s->demands, top);
        search_offer(s, &w);
    }
}

/* --- step by step --- */

static void search_look(struct node_search *s, const struct heap_item *item)
{
    if (item->key == UNFIT || demands_obstacle(s->demands, item->index)) return;
    struct worth w = worth_of(s, item);
    w.cost += demands_cost(s->demands, item->index);
    if (!s->ranking->id.owner) w.same += spread_count(s->world->spread, s->owner, item->index);
    search_offer(s, &w);
}

static void search_node(void *ctx, uint32_t index)
{
    struct node_search *s = ctx;
    const struct ranked_node *node = &s->ranking->ranked[index];
    search_look(s, &s->ranking->heaps[node->heap].items[node->at]);
}

/* Examines the nodes of a heap in order, until no later node can be better than the best one so far. */
static void search_heap(struct node_search *s, const struct node_heap *h)
{
    const struct node_table *t = s->world->nodes;
    int64_t shared = few_domains_cost(s->demands, h->items[0].index);
    uint32_t frontier[STEPS_MAX + 4] = {0};
    for (uint32_t width = 1; width && s->steps <= s->steps_max; s->steps++) {
        uint32_t next = 0;
        for (uint32_t i = 1; i < width; i++)
            if (heap_item_before(t, &h->items[frontier[i]], &h->items[frontier[next]])) next = i;
        uint32_t at = frontier[next];
        frontier[next] = frontier[--width];
        struct worth least = worth_of(s, &h->items[at]);
        least.cost += shared;
        if (h->items[at].key == UNFIT || !search_is_improved_by(s, &least)) break;
        search_look(s, &h->items[at]);
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < h->count; child++)
            frontier[width++] = child;
    }
}

bool search_by_steps(struct node_search *s)
{
    bool near = search_near_peers(s, search_node, s);
    for (uint32_t i = 0; !near && i < s->ranking->heap_count && s->steps <= s->steps_max; i++) {
        const struct node_heap *h = &s->ranking->heaps[i];
        if (h->count && few_domains_allow(s->demands, h->items[0].index)) search_heap(s, h);
    }
    return s->steps <= s->steps_max;
}
