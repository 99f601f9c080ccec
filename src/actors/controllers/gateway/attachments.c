/* Tracks the HTTPRoutes that name each Gateway, and how many of them are attached to each listener. A change of a route
 * adjusts these counts incrementally. They are recomputed after a change of the Gateway, or of the labels of a route's
 * namespace. */
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"

/* If a relabeled namespace has more routes, finding their Gateways takes too long, and all counts are dropped. */
enum { ROUTES_READ_MAX = 1000 };

struct listener_counts {
    uint32_t routes[GATEWAY_LISTENERS_MAX];
    bool is_complete;
    struct world_cursor cursor; /* The last route that has been counted, unless all have. */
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
    mp_each(it, mp_get(spec, "parentRefs")) {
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

static bool is_counted(const struct listener_counts *counts, const struct object *route)
{
    const struct world_cursor *last = &counts->cursor;
    if (counts->is_complete) return true;
    int order = str_cmp(istr_str(route->id->ns), istr_str(last->ns));
    return (order ? order
                  : str_cmp(object_name(route), (struct str){last->name, last->name_len})) <= 0;
}

void attachments_update(struct gateway_controller *c, const struct object *route, int sign)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp parents = doc_path(route->body, "spec.parentRefs");
    mp_each(it, parents) {
        struct gateway_name g = name_of_parent(route, it.value);
        struct str key = name_key(&text, g);
        /* A route may name the same Gateway several times, but it is counted only once. */
        if (!sorted_index_update(&c->routes, c->reconciler.world, key, route, sign)) continue;
        struct listener_counts *counts = map_get(&c->listener_counts, key.p, key.n);
        if (counts && is_counted(counts, route)) update_counts(c, g, route, sign, counts);
    }
}

void attachments_queue_routes(struct gateway_controller *c, const struct object *gateway,
                              uint64_t cause)
{
    buf_auto struct buf text = BUF_INIT;
    sorted_index_queue(&c->routes, name_key(&text, name_of(gateway)), &c->reconciler.queue, cause);
}

bool attachments_count(struct gateway_controller *c, const struct object *gateway,
                       struct work_item *item)
{
    buf_auto struct buf text = BUF_INIT;
    struct gateway_name g = name_of(gateway);
    struct str key = name_key(&text, g);
    struct listener_counts *counts = map_get(&c->listener_counts, key.p, key.n);
    if (!counts) {
        counts = mem_zalloc(sizeof *counts + key.n);
        memcpy(counts->key, key.p, key.n);
        map_put(&c->listener_counts, counts->key, key.n, counts);
    }
    if (counts->is_complete) return true;
    mem_auto struct gateway_listener *listeners =
        mem_alloc(GATEWAY_LISTENERS_MAX * sizeof *listeners);
    unsigned count =
        gateway_listeners(&c->lookup, g.ns, doc_path(gateway->body, "spec"), listeners);
    for (const struct sorted_entry *e = sorted_index_first(&c->routes, key, &counts->cursor); e;
         e = sorted_index_next(e)) {
        count_route(c, g, listeners, count, e->actor->object, 1, counts);
        world_cursor_set(&counts->cursor, e->actor);
        if (work_item_yields(item)) return false;
    }
    counts->is_complete = true;
    return true;
}

const uint32_t *attachments_by_listener(const struct gateway_controller *c,
                                        const struct object *gateway)
{
    buf_auto struct buf text = BUF_INIT;
    struct str key = name_key(&text, name_of(gateway));
    const struct listener_counts *counts = map_get(&c->listener_counts, key.p, key.n);
    return counts->routes;
}

static void forget_all_counts(struct gateway_controller *c)
{
    struct listener_counts *counts;
    for (size_t i = 0; (counts = map_next(&c->listener_counts, &i));) mem_free(counts);
    map_free(&c->listener_counts);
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
    for (unsigned read = 0; a; a = world_next(a, ns)) {
        if (++read > ROUTES_READ_MAX) {
            forget_all_counts(c);
            return;
        }
        struct mp parents = doc_path(a->object->body, "spec.parentRefs");
        mp_each(it, parents) forget_counts(c, name_of_parent(a->object, it.value));
    }
}

void attachments_free(struct gateway_controller *c)
{
    forget_all_counts(c);
    sorted_index_clear(&c->routes);
}
