#include "node/network/ingress/refusals.h"

#include "base/mem.h"
#include "node/network/report/culprits.h"

struct suspect {
    const struct view_entry *entry;
    struct view_object object;
};

/* The state of a search. All suspects start out in `refusals`. Each is removed from there once HAProxy accepts it
 * together with the suspects accepted before it. */
struct object_search {
    struct culprit_search search;
    struct map *refusals;
    struct haproxy *proxy;
    struct view *view;
    struct suspect *suspects;
    size_t count, cap;
};

static struct route_refusal *refusal_put(struct map *refusals, const struct view_entry *e)
{
    struct route_refusal *refusal = mem_zalloc(sizeof *refusal + e->record_len);
    memcpy(refusal->record, e->record, e->record_len);
    mem_free(map_del(refusals, e->record, e->record_len));
    map_put(refusals, refusal->record, e->record_len, refusal);
    return refusal;
}

static void suspects_include(struct object_search *s, size_t first, size_t count, bool included)
{
    for (size_t i = first; i < first + count; i++) {
        const struct view_entry *e = s->suspects[i].entry;
        if (included)
            mem_free(map_del(s->refusals, e->record, e->record_len));
        else
            refusal_put(s->refusals, e);
    }
}

static bool objects_accepted(struct culprit_search *search, size_t first, size_t count,
                             struct error *why)
{
    struct object_search *s = container_of(search, struct object_search, search);
    suspects_include(s, first, count, true);
    struct routes *r = routes_new_without(s->view, s->refusals);
    bool accepted = haproxy_try(s->proxy, r, why) == 0;
    routes_free(r);
    if (!accepted) suspects_include(s, first, count, false);
    return accepted;
}

static void object_blame(struct culprit_search *search, size_t item, const struct error *why)
{
    struct object_search *s = container_of(search, struct object_search, search);
    refusal_put(s->refusals, s->suspects[item].entry)->why = *why;
}

static void suspect_add(struct object_search *s, const struct view_entry *e)
{
    if (map_get(s->refusals, e->record, e->record_len)) return;
    mem_grow(s->suspects, s->count, s->cap, 16);
    s->suspects[s->count++] = (struct suspect){e, view_object_of(e)};
}

/* Orders the suspects with Gateways first, and then by age. A route has no effect without its Gateway, so a Gateway
 * that was tested after a bad route would get the blame. */
static int by_turn(const void *a, const void *b)
{
    const struct view_object *x = &((const struct suspect *)a)->object;
    const struct view_object *y = &((const struct suspect *)b)->object;
    int order = (y->type == NETWORK_GATEWAY) - (x->type == NETWORK_GATEWAY);
    return order ? order : view_object_compare_age(x, y);
}

int refusals_search(struct map *refusals, struct haproxy *proxy, struct view *v, struct error *err)
{
    struct object_search s = {.search = {objects_accepted, object_blame},
                              .refusals = refusals,
                              .proxy = proxy,
                              .view = v};
    const struct view_ingress *ingress;
    const struct view_gateway *other;
    size_t known = refusals->count;
    for (size_t i = 0; (ingress = view_next_ingress(v, &i));) suspect_add(&s, &ingress->entry);
    for (enum network_type type = NETWORK_GATEWAY; type <= NETWORK_ROUTE; type++)
        for (size_t i = 0; (other = view_next_gateway(v, type, &i));)
            suspect_add(&s, &other->entry);
    if (s.count) qsort(s.suspects, s.count, sizeof *s.suspects, by_turn);
    suspects_include(&s, 0, s.count, false);
    int rc = culprits_find(&s.search, s.count, err);
    if (rc) suspects_include(&s, 0, s.count, true);
    mem_free(s.suspects);
    if (rc || refusals->count > known) return rc;
    return error_set(err, E_NOTFOUND,
                     "HAProxy's failure is not caused by any Ingress or HTTPRoute");
}

void refusals_clear(struct map *refusals)
{
    struct route_refusal *refusal;
    for (size_t i = 0; (refusal = map_next(refusals, &i));) mem_free(refusal);
    map_free(refusals);
    *refusals = (struct map){0};
}
