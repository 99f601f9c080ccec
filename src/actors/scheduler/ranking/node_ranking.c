#include "actors/scheduler/ranking/node_ranking.h"

#include "actors/scheduler/nodes/packing.h"
#include "base/mem.h"

/* From the highest bits down, a sort key has 16 bits of penalty, 19 bits for the packing rank plus the number of pods
 * of the same owner, and 29 bits of load. With MOST_ALLOCATED, the load is inverted. */
enum { KEY_SAME_SHIFT = LOAD_BITS + 1, KEY_SAME_MAX = 0x7ffff, KEY_PENALTY_SHIFT = 48 };
enum { KEY_LOAD_MAX = (1 << KEY_SAME_SHIFT) - 1 };
/* With a partition, a sort key has 4 bits for the number of taints, 40 bits of cost, and 20 bits for that sum. */
enum { KEY_TAINTS_SHIFT = 60, KEY_COST_SHIFT = 20 };
#define COST_MAX ((1LL << 39) - 1)

struct ranking *ranking_new(const struct ranking_id *id, struct ranking_partition *partition)
{
    struct ranking *c = mem_new(struct ranking);
    c->id = *id;
    c->partition = partition;
    return c;
}

void ranking_free(struct ranking *c)
{
    for (uint32_t i = 0; i < c->heap_count; i++) mem_free(c->heaps[i].items);
    mem_free(c->heaps);
    if (c->partition) partition_free(c->partition);
    mem_free(c->ranked);
    mem_free(c);
}

bool heap_item_before(const struct node_table *t, const struct heap_item *a,
                      const struct heap_item *b)
{
    if (a->key != b->key) return a->key < b->key;
    return a->tiebreak != b->tiebreak ? a->tiebreak < b->tiebreak
                                      : node_table_before(t, a->index, b->index);
}

static void heap_set(struct ranking *c, struct node_heap *h, uint32_t i, struct heap_item item)
{
    h->items[i] = item;
    c->ranked[item.index].at = i;
}

static void heap_up(struct ranking *c, const struct node_table *t, struct node_heap *h, uint32_t i)
{
    struct heap_item item = h->items[i];
    for (; i && heap_item_before(t, &item, &h->items[(i - 1) / 2]); i = (i - 1) / 2)
        heap_set(c, h, i, h->items[(i - 1) / 2]);
    heap_set(c, h, i, item);
}

static void heap_down(struct ranking *c, const struct node_table *t, struct node_heap *h,
                      uint32_t i)
{
    struct heap_item item = h->items[i];
    for (uint32_t child; (child = 2 * i + 1) < h->count; i = child) {
        if (child + 1 < h->count && heap_item_before(t, &h->items[child + 1], &h->items[child]))
            child++;
        if (!heap_item_before(t, &h->items[child], &item)) break;
        heap_set(c, h, i, h->items[child]);
    }
    heap_set(c, h, i, item);
}

static void heap_append(struct ranking *c, struct node_heap *h, struct heap_item item)
{
    if (h->count == h->cap) {
        h->cap = h->cap ? h->cap * 2 : 64;
        h->items = mem_resize(h->items, h->cap * sizeof *h->items);
    }
    heap_set(c, h, h->count++, item);
}

static void heap_remove(struct ranking *c, const struct node_table *t, struct node_heap *h,
                        uint32_t i)
{
    struct heap_item last = h->items[--h->count];
    if (i == h->count) return;
    heap_set(c, h, i, last);
    heap_up(c, t, h, i);
    heap_down(c, t, h, c->ranked[last.index].at);
}

/* Returns the load part of a sort key, where smaller is better. */
static uint32_t row_load(const struct node_row *row, const struct node_size *size,
                         const struct pod_view *pod, enum scoring_strategy strategy)
{
    uint32_t key = (uint32_t)(load_of_node(row) + load_of_requests(size, pod));
    if (strategy == MOST_ALLOCATED) key = (1U << LOAD_BITS) - 1 - key;
    return key + (uint32_t)load_of_accelerators(size);
}

/* With a partition, not all criteria fit in the key. The key holds the first three, and the load goes into
 * `tiebreak`. */
static struct heap_item partitioned_item(const struct ranking *c, uint32_t index, uint64_t same,
                                         uint32_t load)
{
    uint32_t penalty = c->ranked[index].penalty, taints = penalty / FIT_PENALTY_TAINT;
    int64_t cost = penalty % FIT_PENALTY_TAINT + partition_cost(c->partition, index);
    if (cost > COST_MAX) cost = COST_MAX;
    if (cost < -COST_MAX) cost = -COST_MAX;
    return (struct heap_item){.key = (uint64_t)taints << KEY_TAINTS_SHIFT |
                                     (uint64_t)(cost + COST_MAX) << KEY_COST_SHIFT | same,
                              .tiebreak = load,
                              .index = index};
}

struct partition_key ranking_partition_key(uint64_t key)
{
    return (struct partition_key){.taints = (uint32_t)(key >> KEY_TAINTS_SHIFT),
                                  .cost = (int64_t)(key >> KEY_COST_SHIFT & (2 * COST_MAX + 1)) -
                                          COST_MAX,
                                  .same = key & KEY_SAME_MAX};
}

static struct heap_item ranking_item(const struct ranking *c, const struct nodes_and_pods *w,
                                     uint32_t index, const struct pod_view *pod)
{
    const struct node_row *row = &w->nodes->rows[index];
    const struct ranked_node *node = &c->ranked[index];
    struct heap_item item = {
        .key = UNFIT, .tiebreak = (uint32_t)(w->nodes->tiebreak[index] >> 32), .index = index};
    if (node->penalty == UINT16_MAX || !fit_room(row, pod)) return item;
    if (c->partition && partition_forbids(c->partition, index)) return item;
    struct node_size size = node_size_of(row);
    uint64_t same = packing_rank(row, &size, pod) + spread_count(w->spread, c->id.owner, index);
    uint32_t load = row_load(row, &size, pod, w->strategy);
    if (same > KEY_SAME_MAX) same = KEY_SAME_MAX;
    if (c->partition) return partitioned_item(c, index, same, load);
    item.key = (uint64_t)node->penalty << KEY_PENALTY_SHIFT | same << KEY_SAME_SHIFT | load;
    return item;
}

static struct heap_item ranked_node_refresh(struct ranking *c, const struct nodes_and_pods *w,
                                            uint32_t index, const struct pod_view *pod)
{
    const struct node_row *row = &w->nodes->rows[index];
    struct ranked_node *node = &c->ranked[index];
    if (node->version != row->version) {
        node->version = row->version;
        node->penalty = fit_rank(row, pod);
    }
    return ranking_item(c, w, index, pod);
}

static void ranking_add_heaps(struct ranking *c, uint32_t count)
{
    c->heaps = mem_resize(c->heaps, count * sizeof *c->heaps);
    memset(&c->heaps[c->heap_count], 0, (count - c->heap_count) * sizeof *c->heaps);
    c->heap_count = count;
}

/* Returns the heap in which the node currently belongs, creating the heap if necessary. */
static inline uint32_t ranking_heap(struct ranking *c, const struct node_table *t, uint32_t index)
{
    uint32_t heap = c->partition ? partition_heap(c->partition, index) : t->rows[index].zone;
    if (heap >= c->heap_count) ranking_add_heaps(c, 2 * (heap + 1));
    return heap;
}

static void ranking_make_room(struct ranking *c, uint32_t count)
{
    if (count > c->cap) {
        c->cap = count + count / 2;
        c->ranked = mem_resize(c->ranked, c->cap * sizeof *c->ranked);
    }
    for (; c->count < count; c->count++) c->ranked[c->count] = (struct ranked_node){0};
}

static void ranking_build(struct ranking *c, const struct nodes_and_pods *w,
                          const struct pod_view *pod)
{
    const struct node_table *t = w->nodes;
    if (c->count > t->count) c->count = t->count;
    ranking_make_room(c, t->count);
    if (c->partition) partition_clear(c->partition);
    for (uint32_t i = 0; i < c->heap_count; i++) c->heaps[i].count = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        c->ranked[i].heap = ranking_heap(c, t, i);
        heap_append(c, &c->heaps[c->ranked[i].heap], ranked_node_refresh(c, w, i, pod));
    }
    for (uint32_t h = 0; h < c->heap_count; h++)
        for (uint32_t i = c->heaps[h].count / 2; i-- > 0;) heap_down(c, t, &c->heaps[h], i);
}

static void ranking_refresh(struct ranking *c, const struct nodes_and_pods *w, uint32_t index,
                            const struct pod_view *pod)
{
    const struct node_table *t = w->nodes;
    uint32_t heap = ranking_heap(c, t, index);
    struct ranked_node *node = &c->ranked[index];
    struct node_heap *h = &c->heaps[heap];
    struct heap_item item = ranked_node_refresh(c, w, index, pod);
    if (node->heap != heap) {
        heap_remove(c, t, &c->heaps[node->heap], node->at);
        node->heap = heap;
        heap_append(c, h, item);
        heap_up(c, t, h, node->at);
        return;
    }
    struct heap_item before = h->items[node->at];
    h->items[node->at] = item;
    /* An item with an unchanged key may move in either direction, because the row may have been reused by a node with a
     * different tiebreak. */
    if (item.key <= before.key) heap_up(c, t, h, node->at);
    if (item.key >= before.key) heap_down(c, t, h, node->at);
}

/* Refreshes all nodes that share a domain with this one, because a pod changes the counts for its whole domain. */
static uint32_t ranking_refresh_domains(struct ranking *c, const struct nodes_and_pods *w,
                                        uint32_t index, const struct pod_view *pod)
{
    uint32_t looked = 0;
    for (uint32_t i = 0; i < c->partition->fine->count; i++) {
        const struct demand *d = &c->partition->fine->of[i];
        const struct domains *domains = d->term->domains;
        uint32_t domain = domain_of(domains, index);
        if (!d->many_domains || domain == NO_DOMAIN || domains->all[domain].nodes == 1) continue;
        for (uint32_t n = domain_first(domains, domain); n != NO_NODE; n = domain_next(domains, n))
            ranking_refresh(c, w, n, pod);
        looked += domains->all[domain].nodes;
    }
    return looked;
}

/* Adds the rows that the node table has gained. They are unfit until their entries in the change log are applied. */
static void ranking_add_rows(struct ranking *c, const struct node_table *t)
{
    uint32_t first = c->count;
    ranking_make_room(c, t->count);
    for (uint32_t i = first; i < t->count; i++) {
        c->ranked[i].heap = ranking_heap(c, t, i);
        struct node_heap *h = &c->heaps[c->ranked[i].heap];
        heap_append(c, h, (struct heap_item){.key = UNFIT, .tiebreak = UINT32_MAX, .index = i});
        heap_up(c, t, h, c->ranked[i].at);
    }
}

/* Updates the nodes that are already in the heaps, and adds the next ones. Returns the number of nodes examined. */
static uint32_t ranking_build_slice(struct ranking *c, const struct nodes_and_pods *w,
                                    const struct pod_view *pod, uint32_t slice)
{
    const struct node_table *t = w->nodes;
    uint32_t looked = 0;
    if (!c->partial || t->sequence - c->sequence >= NODE_LOG) {
        for (uint32_t i = 0; i < c->heap_count; i++) c->heaps[i].count = 0;
        c->partial = 0;
        c->sequence = t->sequence;
    }
    ranking_make_room(c, t->count);
    for (; c->sequence < t->sequence; c->sequence++, looked++) {
        uint32_t index = t->changed[c->sequence & (NODE_LOG - 1)];
        if (index < c->partial) ranking_refresh(c, w, index, pod);
    }
    for (; slice && c->partial < t->count; slice--, looked++) {
        uint32_t i = c->partial++, heap = c->ranked[i].heap = ranking_heap(c, t, i);
        heap_append(c, &c->heaps[heap], ranked_node_refresh(c, w, i, pod));
        heap_up(c, t, &c->heaps[heap], c->ranked[i].at);
    }
    if (c->partial == t->count) c->partial = 0;
    return looked;
}

uint32_t ranking_lag(const struct ranking *c, const struct node_table *t)
{
    uint64_t behind = t->sequence - c->sequence;
    bool moved = c->partition && c->partition->layout != c->partition->topology->layout;
    return !c->count || moved || behind >= NODE_LOG || behind > t->count ? t->count
                                                                         : (uint32_t)behind;
}

uint32_t ranking_catch_up(struct ranking *c, const struct nodes_and_pods *w,
                          const struct pod_view *pod, uint32_t slice)
{
    const struct node_table *t = w->nodes;
    uint64_t looked = ranking_lag(c, t);
    if (c->partial || (!c->partition && looked == t->count && looked > slice))
        return ranking_build_slice(c, w, pod, slice);
    if (c->partition && c->partition->fine) demands_refresh(c->partition->fine);
    if (looked == t->count) {
        ranking_build(c, w, pod);
        c->sequence = t->sequence;
        return t->count;
    }
    ranking_add_rows(c, t);
    for (; c->sequence < t->sequence && looked <= t->count; c->sequence++) {
        uint32_t index = t->changed[c->sequence & (NODE_LOG - 1)];
        ranking_refresh(c, w, index, pod);
        if (c->partition && c->partition->fine) looked += ranking_refresh_domains(c, w, index, pod);
    }
    if (c->sequence < t->sequence) ranking_build(c, w, pod);
    c->sequence = t->sequence;
    return (uint32_t)looked;
}

struct choice {
    int64_t index; /* The node's index, or -1 if no node has been chosen yet. */
    uint64_t rank, zone_pods, load;
};

static bool choice_improves(const struct choice *best, const struct choice *next,
                            const struct node_table *t)
{
    if (best->index < 0) return true;
    if (next->rank != best->rank) return next->rank < best->rank;
    if (next->zone_pods != best->zone_pods) return next->zone_pods < best->zone_pods;
    if (next->load != best->load) return next->load < best->load;
    return node_table_before(t, (uint32_t)next->index, (uint32_t)best->index);
}

/* Returns the best node of one zone for an owner whose pods are not counted in the keys, and stores its rank (penalty,
 * then the owner's pods) in *least. It walks the heap in order until it reaches a node that has no pod of the owner, or
 * that ranks worse than a node already seen. */
static uint32_t zone_walk(const struct nodes_and_pods *w, const struct node_heap *h, uint64_t owner,
                          uint64_t *least)
{
    uint32_t frontier[SMALL_OWNER + 3] = {0}, width = 1, found = h->items[0].index;
    uint64_t found_rank = UINT64_MAX;
    for (unsigned step = 0; width && step <= SMALL_OWNER; step++) {
        uint32_t next = 0;
        for (uint32_t i = 1; i < width; i++)
            if (heap_item_before(w->nodes, &h->items[frontier[i]], &h->items[frontier[next]]))
                next = i;
        uint32_t at = frontier[next], index = h->items[at].index;
        frontier[next] = frontier[--width];
        uint64_t key = h->items[at].key, same = spread_count(w->spread, owner, index);
        if (key == UNFIT) break;
        uint64_t rank = (key >> KEY_SAME_SHIFT) + same;
        if (key >> KEY_SAME_SHIFT > found_rank) break;
        if (rank < found_rank) {
            found_rank = rank;
            found = index;
        }
        if (!same) break;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < h->count; child++)
            frontier[width++] = child;
    }
    *least = found_rank;
    return found;
}

int64_t ranking_best(const struct ranking *c, const struct nodes_and_pods *w, uint64_t owner)
{
    struct choice best = {.index = -1};
    bool walks = owner != c->id.owner && spread_total(w->spread, owner) > 0;
    for (unsigned z = 0; z < w->nodes->zone_count && z < c->heap_count; z++) {
        const struct node_heap *h = &c->heaps[z];
        if (!h->count || h->items[0].key == UNFIT) continue;
        struct choice next = {.index = h->items[0].index};
        uint64_t rank = h->items[0].key >> KEY_SAME_SHIFT;
        if (walks) next.index = zone_walk(w, h, owner, &rank);
        next.rank = rank;
        if (w->nodes->zone_count > 1) next.zone_pods = spread_in_zone(w->spread, owner, z);
        next.load = h->items[c->ranked[next.index].at].key & KEY_LOAD_MAX;
        if (choice_improves(&best, &next, w->nodes)) best = next;
    }
    return best.index;
}
