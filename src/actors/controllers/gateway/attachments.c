/* Tracks the HTTPRoutes that name each Gateway, and how many of them are attached to each listener. A change of a route
 * adjusts these counts incrementally. They are recomputed after a change of the Gateway, or of the labels of a route's
 * namespace. */
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"

struct listener_counts {
    uint32_t routes[GATEWAY_LISTENERS_MAX];
    char key[];
};

struct gateway_name {
    struct str ns, name;
};

static struct str name_key(struct buf *out, struct gateway_name g)
{
    buf_clear(out);
    buf_printf(out, "%.*s/%.*s", STR_ARGS(g.ns), STR_ARGS(g.name));
    return buf_str(out);
}

static struct gateway_name name_of(const struct object *gateway)
{
    return (struct gateway_name){istr_str(gateway->id->ns), object_name(gateway)};
}

static struct gateway_name name_of_parent(const struct object *route, struct mp parent_ref)
{
    struct mp other = mp_get(parent_ref, "namespace");
    return (struct gateway_name){other.type == MP_STR ? other.s : istr_str(route->id->ns),
                                 mp_str(mp_get(parent_ref, "name"))};
}

/* Adds `sign`, which is 1 or -1, to the count of each listener that the route is attached to. */
static void count_route(const struct gateway_controller *c, struct gateway_name g,
                        const struct gateway_listener *listeners, unsigned count,
                        const struct object *route, int sign, struct listener_counts *counts)
{
    struct str ns = istr_str(route->id->ns);
    struct mp spec = doc_path(route->body, "spec");
    uint64_t attached = 0;
    for (struct mp_iter it = mp_items(mp_get(spec, "parentRefs")); mp_iter_next(&it);) {
        struct gateway_fault why;
        if (parent_ref_names_gateway(it.value, ns, g.ns, g.name))
            attached |=
                gateway_attach(&c->lookup, g.ns, listeners, count, ns, spec, it.value, &why);
    }
    if (!attached || route_check(spec).reason) return;
    for (unsigned i = 0; i < count; i++)
        if (attached >> i & 1) counts->routes[i] += (uint32_t)sign;
}

static void update_counts(const struct gateway_controller *c, struct gateway_name g,
                          const struct object *route, int sign, struct listener_counts *counts)
{
    const struct object *gateway =
        world_get(c->reconciler.world, gateway_kind(GATEWAY_GATEWAY), istr_find(g.ns), g.name);
    mem_auto struct gateway_listener *listeners =
        mem_alloc(GATEWAY_LISTENERS_MAX * sizeof *listeners);
    unsigned count =
        gateway_listeners(&c->lookup, g.ns, doc_path(gateway->body, "spec"), listeners);
    count_route(c, g, listeners, count, route, sign, counts);
}

void attachments_update(struct gateway_controller *c, const struct object *route, int sign)
{
    buf_auto struct buf text = BUF_INIT;
    struct actor *a = actor_of(c->reconciler.world, route);
    struct mp parents = doc_path(route->body, "spec.parentRefs");
    for (struct mp_iter it = mp_items(parents); mp_iter_next(&it);) {
        struct gateway_name g = name_of_parent(route, it.value);
        struct str key = name_key(&text, g);
        /* A route may name the same Gateway several times, but it is counted only once. */
        if (!actor_index_update(&c->routes, key, a, sign)) continue;
        struct listener_counts *counts = map_get(&c->listener_counts, key.p, key.n);
        if (counts) update_counts(c, g, route, sign, counts);
    }
}

void attachments_routes(const struct gateway_controller *c, const struct object *gateway,
                        struct actor_list *out)
{
    buf_auto struct buf text = BUF_INIT;
    actor_index_collect(&c->routes, name_key(&text, name_of(gateway)), out);
}

const uint32_t *attachments_count(struct gateway_controller *c, const struct object *gateway,
                                  const struct gateway_listener *listeners, unsigned count)
{
    buf_auto struct buf text = BUF_INIT;
    struct str key = name_key(&text, name_of(gateway));
    struct listener_counts *counts = map_get(&c->listener_counts, key.p, key.n);
    if (counts) return counts->routes;
    counts = mem_zalloc(sizeof *counts + key.n);
    memcpy(counts->key, key.p, key.n);
    map_put(&c->listener_counts, counts->key, key.n, counts);
    actor_list_auto struct actor_list routes = {0};
    attachments_routes(c, gateway, &routes);
    for (size_t i = 0; i < routes.count; i++)
        count_route(c, name_of(gateway), listeners, count, routes.items[i]->object, 1, counts);
    return counts->routes;
}

static void forget_counts(struct gateway_controller *c, struct gateway_name g)
{
    buf_auto struct buf text = BUF_INIT;
    struct str key = name_key(&text, g);
    mem_free(map_del(&c->listener_counts, key.p, key.n));
}

void attachments_gateway_changed(struct gateway_controller *c, const struct object *gateway)
{
    forget_counts(c, name_of(gateway));
}

void attachments_namespace_changed(struct gateway_controller *c, istr ns)
{
    struct actor *a = world_first(c->reconciler.world, gateway_kind(GATEWAY_ROUTE), ns);
    for (; a; a = world_next(a, ns)) {
        struct mp parents = doc_path(a->object->body, "spec.parentRefs");
        for (struct mp_iter it = mp_items(parents); mp_iter_next(&it);)
            forget_counts(c, name_of_parent(a->object, it.value));
    }
}

void attachments_restore(struct gateway_controller *c)
{
    attachments_free(c);
    struct actor *a = world_first(c->reconciler.world, gateway_kind(GATEWAY_ROUTE), NULL);
    for (; a; a = world_next(a, NULL)) attachments_update(c, a->object, 1);
}

void attachments_free(struct gateway_controller *c)
{
    struct listener_counts *counts;
    for (size_t i = 0; (counts = map_next(&c->listener_counts, &i));) mem_free(counts);
    map_free(&c->listener_counts);
    actor_index_clear(&c->routes);
}
