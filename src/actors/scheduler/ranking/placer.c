#include "actors/scheduler/ranking/placer.h"

#include "actors/scheduler/nodes/packing.h"
#include "actors/scheduler/ranking/shared_search.h"
#include "base/mem.h"

#include <assert.h>

static void placer_forget(struct placer *p, struct ranking *c)
{
    map_del(&p->rankings, &c->id, sizeof c->id);
    list_remove(&c->link);
    p->ranking_count--;
    ranking_free(c);
}

static uint32_t placer_rankings_max(const struct placer *p)
{
    uint32_t max = p->nodes.count ? RANKED_NODES_MAX / p->nodes.count : RANKINGS_MAX;
    return max < RANKINGS_MIN ? RANKINGS_MIN : max > RANKINGS_MAX ? RANKINGS_MAX : max;
}

static struct ranking *placer_ranking(struct placer *p, const struct ranking_id *id,
                                      const struct demands *d, bool fine)
{
    struct ranking *c = map_get(&p->rankings, id, sizeof *id);
    if (c) {
        list_remove(&c->link);
    } else {
        while (p->ranking_count >= placer_rankings_max(p))
            placer_forget(p, container_of(p->recent.prev, struct ranking, link));
        c = ranking_new(id, d ? partition_new(&p->topology, d, fine) : NULL);
        map_put(&p->rankings, &c->id, sizeof c->id, c);
        p->ranking_count++;
    }
    list_push(p->recent.next, &c->link); /* Insert at the front of the list. */
    return c;
}

void placer_init(struct placer *p)
{
    *p = (struct placer){.slice = 4096, .services = {.nodes = &p->nodes, .spread = &p->spread}};
    node_table_init(&p->nodes);
    pod_views_init(&p->views);
    shared_rankings_init(&p->shared);
    topology_init(&p->topology, &p->nodes);
    list_init(&p->recent);
}

void placer_clear(struct placer *p)
{
    while (!list_empty(&p->recent))
        placer_forget(p, container_of(p->recent.next, struct ranking, link));
    shared_rankings_clear(&p->shared);
    memset(p->spent_without, 0, sizeof p->spent_without);
    topology_clear(&p->topology);
    placer_score_images(p, false);
    spread_free(&p->spread);
    node_table_clear(&p->nodes);
    service_spread_clear(&p->services); /* Without nodes, this reads no views, which may be gone. */
}

void placer_free(struct placer *p)
{
    placer_clear(p);
    map_free(&p->rankings);
    pod_views_free(&p->views);
    node_table_free(&p->nodes);
}

const struct pod_view *placer_view(struct placer *p, istr ns, struct doc *body)
{
    return pod_views_get(&p->views, ns, body);
}

struct digest placer_class(struct placer *p, const struct pod_view *pod)
{
    struct digest class = pod->shape;
    const struct demands *d = topology_demands(&p->topology, pod);
    if (d) digest_add(&class, &d->id);
    return class;
}

/* Handles a pod whose node affinity names a single node. Returns the node's index if the pod fits there, or -1. */
static int64_t placer_only(struct placer *p, const struct pod_view *pod, const struct demands *d)
{
    int64_t index = node_table_index(&p->nodes, pod->only_node);
    p->work++;
    if (index < 0 || !fit_room(&p->nodes.rows[index], pod)) return -1;
    if (d && demands_obstacle(d, (uint32_t)index)) return -1;
    return fit_allowed(&p->nodes.rows[index], pod) ? index : -1;
}

/* Returns the owner whose pods are spread over nodes and zones by default, or 0 for no default spreading.
 * MOST_ALLOCATED packs many pods of one owner onto a node, so with that strategy only the pod's own constraints spread
 * them. */
static uint64_t placer_spread_owner(struct placer *p, const struct pod_view *pod)
{
    if (pod->spreads || p->strategy == MOST_ALLOCATED) return 0;
    if (pod->owner || !p->services.by_uid.count) return pod->owner;
    return service_spread_owner(&p->services, pod);
}

/* --- rankings of one shape --- */

/* Returns the ID of the ranking that includes everything about the pod, so that its search takes no steps. */
static struct ranking_id exact_ranking_id(const struct pod_view *pod, const struct node_search *s)
{
    return (struct ranking_id){pod->shape, s->owner,
                               s->demands ? partition_id(s->demands, true) : 0};
}

/* Returns the ID of the ranking that placer_search_shape tries first. */
static struct ranking_id first_ranking_id(const struct placer *p, const struct pod_view *pod,
                                          const struct node_search *s)
{
    struct ranking_id exact = exact_ranking_id(pod, s);
    if (s->demands ? map_get(&p->rankings, &exact, sizeof exact) != NULL
                   : spread_total(&p->spread, s->owner) >= SMALL_OWNER)
        return exact;
    return (struct ranking_id){pod->shape, 0, s->demands ? partition_id(s->demands, false) : 0};
}

static int64_t placer_search_shape(struct placer *p, const struct pod_view *pod,
                                   const struct ranking_id *first, struct node_search s)
{
    const struct ranking *known = map_get(&p->rankings, first, sizeof *first);
    if (!s.demands || !known || !known->partition->fine) {
        struct ranking *c = placer_ranking(p, first, s.demands, false);
        p->work += ranking_catch_up(c, s.world, pod, p->slice);
        if (c->partial) return PLACER_UNFINISHED;
        if (!s.demands) return ranking_best(c, s.world, s.owner);
        s.ranking = c;
        bool found = search_by_steps(&s);
        p->work += s.steps;
        if (found) return s.best.index;
    }
    struct ranking_id exact = exact_ranking_id(pod, &s);
    struct ranking *c = placer_ranking(p, &exact, s.demands, true);
    p->work += ranking_catch_up(c, s.world, pod, p->slice);
    s.ranking = c;
    s.best.index = -1;
    search_tops(&s);
    return s.best.index;
}

/* --- shared rankings --- */

/* `otherwise` is the number of nodes that the caller examines if the result is NULL. The result may be incomplete. */
static struct shared_ranking *placer_shared(struct placer *p, const struct pod_view *pod,
                                            const struct demands *d, uint32_t otherwise)
{
    buf_auto struct buf keys = BUF_INIT;
    shared_ranking_keys(pod, d, &keys);
    struct shared_ranking *r =
        shared_rankings_get(&p->shared, &p->nodes, p->strategy, buf_str(&keys), otherwise);
    if (r) p->work += shared_ranking_catch_up(r, p->slice);
    return r;
}

struct shared_ranking *placer_shared_ranking(struct placer *p, const struct pod_view *pod,
                                             struct demands *d)
{
    if (d) partition_mark_demands(&p->topology, d);
    struct shared_ranking *r = placer_shared(p, pod, d, p->nodes.count);
    return r && !r->paused_at ? r : NULL;
}

bool placer_prepare(struct placer *p, const struct pod_view *pod)
{
    if (p->nodes.count <= p->slice || pod->only_node) return true;
    struct demands *d = topology_demands(&p->topology, pod);
    if (d) partition_mark_demands(&p->topology, d);
    const struct shared_ranking *r = placer_shared(p, pod, d, 0);
    return !r || !r->paused_at;
}

/* Searches the shared ranking and stores the result in *best. Returns false if the ranking `id` should be used instead,
 * because it is being built or is almost up to date, or because long searches have already cost as much as
 * updating it would. */
static bool placer_search_shared(struct placer *p, const struct pod_view *pod,
                                 const struct ranking_id *id, struct node_search s, int64_t *best)
{
    const struct ranking *own = map_get(&p->rankings, id, sizeof *id);
    uint32_t lag = own ? ranking_lag(own, &p->nodes) : p->nodes.count, free_steps = s.steps_max;
    if (own && (own->partial || lag <= free_steps / 4)) return false;
    const struct shared_ranking *r = placer_shared(p, pod, s.demands, lag);
    if (!r) return false;
    *best = PLACER_UNFINISHED;
    if (r->paused_at) return true;
    /* The partition's ID is left out because it contains addresses, and the amount of work must be reproducible. */
    uint32_t *spent = &p->spent_without[(id->shape.lane[0] ^ id->owner) % SPENT_SLOTS];
    s.steps_max += lag > *spent ? lag - *spent : 0;
    bool found = shared_search(r, pod, &s);
    p->work += s.steps;
    *spent = !found ? 0 : *spent + (s.steps > free_steps ? s.steps - free_steps : 0);
    *best = s.best.index;
    return found;
}

/* --- images --- */

/* Rankings know nothing about images, because pods with different images could not share them. Instead, this many of
 * the nodes that have an image compete with the best node of the ranking. */
enum { IMAGE_SAMPLE = 16 };

struct image_search {
    struct node_search search;
    const struct pod_view *pod;
    struct pod_images images;
};

static void image_search_offer(void *ctx, uint32_t node)
{
    struct image_search *x = ctx;
    struct node_search *s = &x->search;
    const struct node_row *row = &s->world->nodes->rows[node];
    uint32_t penalty = fit_room(row, x->pod) ? fit_rank(row, x->pod) : UINT16_MAX;
    s->steps++;
    if (penalty == UINT16_MAX || (s->demands && demands_obstacle(s->demands, node))) return;
    struct node_size size = node_size_of(row);
    int64_t load = load_of_node(row) + load_of_requests(&size, x->pod);
    const struct worth worth = {
        .index = node,
        .taints = penalty / FIT_PENALTY_TAINT,
        .cost = penalty % FIT_PENALTY_TAINT + (s->demands ? demands_cost(s->demands, node) : 0),
        .same = packing_rank(row, &size, x->pod) + spread_count(s->world->spread, s->owner, node),
        .same_in_zone = spread_in_zone(s->world->spread, s->owner, row->zone),
        .load = (s->world->strategy == MOST_ALLOCATED ? -load : load) +
                load_of_accelerators(&size) -
                load_of_score(pod_images_score(&x->images, s->world->nodes, node))};
    if (search_is_improved_by(s, &worth)) s->best = worth;
}

/* Returns `best`, or a node that its images make better. Pods with ResourceClaims are left out, because checking a
 * node's devices is expensive. */
static int64_t placer_prefer_images(struct placer *p, const struct pod_view *pod,
                                    struct node_search s, int64_t best)
{
    if (best < 0 || pod->devices) return best;
    struct image_search x = {.search = s, .pod = pod, .images = pod_images_find(&p->images, pod)};
    if (!x.images.count) return best;
    pod_images_sample(&x.images, &p->nodes, (uint32_t)best, IMAGE_SAMPLE, image_search_offer, &x);
    if (x.search.best.index < 0) return best;
    image_search_offer(&x, (uint32_t)best);
    p->work += x.search.steps;
    return x.search.best.index;
}

void placer_score_images(struct placer *p, bool scores)
{
    image_index_free(&p->images);
    p->scores_images = scores;
    for (uint32_t i = 0; scores && i < p->nodes.count; i++)
        image_index_put(&p->images, &p->nodes, i, p->nodes.rows[i].object);
}

static bool placer_has_new_images(const struct placer *p, int64_t index, const struct object *node)
{
    if (!p->scores_images) return false;
    const struct object *before = index < 0 ? NULL : p->nodes.rows[index].object;
    return !before || (!status_is(before->status, node->status) &&
                       !str_eq(status_path(before->status, "images").raw,
                               status_path(node->status, "images").raw));
}

/* --- placing pods --- */

int64_t placer_try_best(struct placer *p, const struct pod_view *pod)
{
    if (devices_problem(pod)) return -1;
    struct demands *d = topology_demands(&p->topology, pod);
    if (pod->only_node) return placer_only(p, pod, d);
    if (d) partition_mark_demands(&p->topology, d);
    struct nodes_and_pods world = {&p->nodes, &p->spread, p->strategy};
    const struct node_search s = {.world = &world,
                                  .demands = d,
                                  .owner = placer_spread_owner(p, pod),
                                  .steps_max = p->topology.steps_max,
                                  .best = {.index = -1}};
    struct ranking_id id = first_ranking_id(p, pod, &s);
    int64_t best;
    if (!placer_search_shared(p, pod, &id, s, &best)) best = placer_search_shape(p, pod, &id, s);
    return p->images.images.count ? placer_prefer_images(p, pod, s, best) : best;
}

int64_t placer_best(struct placer *p, const struct pod_view *pod)
{
    int64_t best;
    while ((best = placer_try_best(p, pod)) == PLACER_UNFINISHED) continue;
    return best;
}

int64_t placer_best_again(struct placer *p, const struct pod_view *pod, istr node,
                          const struct pod_view *counted)
{
    bool helped = p->helped, bothers = topology_demands(&p->topology, pod) != NULL;
    if (bothers) placer_use(p, node, counted, -1);
    int64_t best = placer_best(p, pod);
    if (bothers) placer_use(p, node, counted, 1);
    p->helped = helped;
    return best;
}

bool placer_may_fit_now(struct placer *p, const struct pod_view *pod, uint64_t since)
{
    if (devices_problem(pod)) return false;
    const struct node_table *t = &p->nodes;
    uint64_t behind = t->sequence - since;
    struct demands *d = topology_demands(&p->topology, pod);
    if (d && topology_may_unblock(&p->topology, d, since)) return true;
    /* Trying the one node is cheaper than searching the changes. */
    if (pod->only_node) return true;
    if (behind > t->count || behind >= NODE_LOG) return true;
    /* A search in a shared ranking is cheaper than examining many changes. */
    if (behind > STEPS_MAX && placer_shared_ranking(p, pod, d)) return true;
    for (; since < t->sequence; since++) {
        uint32_t index = t->changed[since & (NODE_LOG - 1)];
        const struct node_row *row = &t->rows[index];
        p->work++;
        if (fit_room(row, pod) && fit_allowed(row, pod) && !(d && demands_obstacle(d, index)))
            return true;
    }
    return false;
}

uint32_t placer_use(struct placer *p, istr node, const struct pod_view *pod, int sign)
{
    p->topology.at = p->nodes.sequence;
    uint32_t index = node_table_make(&p->nodes, node);
    bool has_siblings =
        spread_add(&p->spread, pod->owner, index, p->nodes.rows[index].zone, sign) > 1;
    if (!pod->owner) service_spread_add(&p->services, pod, index, p->nodes.rows[index].zone, sign);
    /* Removing the last pod may free the node's row, so everything else is updated while the row exists. */
    if (sign > 0) node_table_add_pod(&p->nodes, index, pod, pod->owner && !has_siblings);
    p->helped |= topology_count(&p->topology, index, pod, sign, 0);
    if (sign < 0) node_table_remove_pod(&p->nodes, index, pod);
    return index;
}

void placer_leave(struct placer *p, istr node, const struct pod_view *pod, int more)
{
    int64_t index = node_table_index(&p->nodes, node);
    assert(index >= 0);
    p->topology.at = p->nodes.sequence;
    node_table_leave(&p->nodes, (uint32_t)index, pod, more);
    if (!p->topology.active) return;
    p->helped |= topology_count(&p->topology, (uint32_t)index, pod, 0, more);
    node_table_touch(&p->nodes, (uint32_t)index);
}

static uint32_t placer_zone(const struct placer *p, istr node)
{
    int64_t index = node_table_index(&p->nodes, node);
    return index < 0 ? 0 : p->nodes.rows[index].zone;
}

/* Moves the counts of a node's pods to its new zone, if the zone has changed. */
static void placer_rezone(struct placer *p, istr node, uint32_t before)
{
    int64_t index = node_table_index(&p->nodes, node);
    if (index < 0 || p->nodes.rows[index].zone == before) return;
    const struct node_row *row = &p->nodes.rows[index];
    for (uint32_t i = 0; i < row->same_count; i++) {
        const struct same_pods *same = &row->same[i];
        service_spread_add(&p->services, same->view, (uint32_t)index, before, -(int)same->count);
        service_spread_add(&p->services, same->view, (uint32_t)index, row->zone, (int)same->count);
        if (!same->view->owner) continue;
        spread_alter(&p->spread, same->view->owner, SPREAD_ZONE + before, -(int64_t)same->count);
        spread_alter(&p->spread, same->view->owner, SPREAD_ZONE + row->zone, same->count);
    }
}

/* Takes a node out of its topology domains before a change that could affect them. Returns whether the node must rejoin
 * them afterward. */
static bool placer_displace(struct placer *p, int64_t index, const struct object *after)
{
    const struct object *before = index < 0 ? NULL : p->nodes.rows[index].object;
    if (!p->topology.active || (before && after && before->body == after->body)) return false;
    p->topology.at = p->nodes.sequence;
    if (index >= 0) topology_node_leaves(&p->topology, (uint32_t)index);
    return true;
}

bool placer_put_node(struct placer *p, struct object *node)
{
    istr name = istr_get(object_name(node));
    uint32_t zone = placer_zone(p, name);
    int64_t known = node_table_index(&p->nodes, name);
    bool moves = placer_displace(p, known, node);
    bool has_new_images = placer_has_new_images(p, known, node);
    bool changed = node_table_put(&p->nodes, node);
    uint32_t index = (uint32_t)(known < 0 ? node_table_index(&p->nodes, name) : known);
    if (moves) topology_node_joins(&p->topology, index);
    if (has_new_images) image_index_put(&p->images, &p->nodes, index, node);
    placer_rezone(p, name, zone);
    return changed;
}

void placer_drop_node(struct placer *p, istr name)
{
    uint32_t zone = placer_zone(p, name);
    int64_t index = node_table_index(&p->nodes, name);
    bool moves = index >= 0 && placer_displace(p, index, NULL);
    if (index >= 0) image_index_put(&p->images, &p->nodes, (uint32_t)index, NULL);
    node_table_drop(&p->nodes, name);
    if (moves) topology_node_joins(&p->topology, (uint32_t)index);
    placer_rezone(p, name, zone);
}

void placer_put_namespace(struct placer *p, istr name, struct object *after)
{
    p->helped |= topology_namespace_changed(&p->topology, name, after);
}
