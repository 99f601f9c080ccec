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

static bool worth_more(const struct node_search *s, const struct worth *a, const struct worth *b)
{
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
    if (worth_more(s, w, &s->best)) s->best = *w;
}

/* Returns the cost of the constraints whose key has few domains, which is the same for all nodes of a heap. */
static int64_t few_domains_cost(const struct demands *d, uint32_t node)
{
    int64_t cost = 0;
    for (uint32_t i = 0; i < d->count; i++)
        if (!d->of[i].many_domains) cost += demand_cost(&d->of[i], demand_domain(&d->of[i], node));
    return cost;
}

static bool few_domains_allow(const struct demands *d, uint32_t node)
{
    for (uint32_t i = 0; i < d->count; i++)
        if (!d->of[i].many_domains && !demand_allows(&d->of[i], demand_domain(&d->of[i], node)))
            return false;
    return true;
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

/* Examines all nodes of a domain. */
static void search_domain(struct node_search *s, const struct domains *d, uint32_t domain)
{
    for (uint32_t n = domain_first(d, domain); n != NO_NODE && s->steps <= s->steps_max;
         n = domain_next(d, n)) {
        s->steps++;
        const struct ranked_node *node = &s->ranking->ranked[n];
        search_look(s, &s->ranking->heaps[node->heap].items[node->at]);
    }
}

/* Examines the domains that have a negative cost for the pod. Every other node costs at least as much as its heap key
 * says. */
static void search_attractive(struct node_search *s, const struct demand *d)
{
    const struct domain_counts *counts = &d->term->counts;
    for (uint32_t i = 0; i < counts->cap && s->steps <= s->steps_max; i++)
        if (counts->entries[i].domain && demand_cost(d, &counts->entries[i]) < 0)
            search_domain(s, d->term->domains, counts->entries[i].domain - 1);
}

/* Examines the domains that contain peers, because required affinity allows the pod nowhere else. */
static void search_near(struct node_search *s, const struct demand *d)
{
    const struct domain_counts *counts = &d->term->counts;
    for (uint32_t i = 0; i < counts->cap && s->steps <= s->steps_max; i++)
        if (counts->entries[i].domain && counts->entries[i].pods)
            search_domain(s, d->term->domains, counts->entries[i].domain - 1);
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
        if (h->items[at].key == UNFIT || !worth_more(s, &least, &s->best)) break;
        search_look(s, &h->items[at]);
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < h->count; child++)
            frontier[width++] = child;
    }
}

bool search_by_steps(struct node_search *s)
{
    const struct demand *near = NULL;
    for (uint32_t i = 0; i < s->demands->count; i++) {
        const struct demand *d = &s->demands->of[i];
        if (!d->many_domains) continue;
        if (d->kind == RULE_AFFINITY && !d->first) near = d;
        if (d->kind == RULE_PREFERRED_AFFINITY || d->kind == RULE_PREFERRED_BY_OTHERS)
            search_attractive(s, d);
    }
    if (near) search_near(s, near);
    for (uint32_t i = 0; !near && i < s->ranking->heap_count && s->steps <= s->steps_max; i++) {
        const struct node_heap *h = &s->ranking->heaps[i];
        if (h->count && few_domains_allow(s->demands, h->items[0].index)) search_heap(s, h);
    }
    return s->steps <= s->steps_max;
}
