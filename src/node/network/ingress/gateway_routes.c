/* Translates the view's Gateways and HTTPRoutes into the proxy's lookup tables. A request is matched first to the most
 * specific hostname on its port (gateway_hosts.c), then to the most specific path, and then to the rules for that path
 * (gateway_paths.c). */
#include "base/mem.h"
#include "node/network/ingress/gateway_hosts.h"

#include <stdio.h>

struct gateway {
    const struct view_gateway *object;
    struct gateway_listener *listeners;
    unsigned count;
    char key[]; /* The lookup key, "namespace/name". */
};

struct builder {
    struct view_lookup lookup;
    struct routes *routes;
    struct map gateways; /* Maps "namespace/name" to its struct gateway. */
    struct host_table hosts;
    unsigned char ports[GATEWAY_PORTS];
    bool is_reserved[GATEWAY_PORTS]; /* The port belongs to a Gateway with its own address. */
};

static unsigned count_matches(const struct view_gateway *route)
{
    unsigned n = 0;
    mp_each(r, mp_get(doc_root(route->spec), "rules")) n += mp_get(r.value, "matches").count + 1;
    return n;
}

static void add_hosts(struct builder *b, const struct gateway_listener *l,
                      const struct view_gateway *route, unsigned order)
{
    struct mp hostnames = mp_get(doc_root(route->spec), "hostnames");
    struct mp_iter it = mp_items(hostnames);
    for (bool any = !hostnames.count; any || mp_iter_next(&it); any = false) {
        struct str name = hostname_intersection(l->hostname, any ? STR("") : mp_str(it.value));
        struct gateway_host *h =
            name.p && host_belongs_to(&b->hosts, l, name) ? host_need(&b->hosts, l, name) : NULL;
        if (h) host_add_rules(h, route, order);
    }
}

/* --- Gateways with their own address --- */

static const struct view_gateway *class_of(struct view *v, const struct view_gateway *gateway)
{
    return view_find_gateway_class(v, mp_str(mp_get(doc_root(gateway->spec), "gatewayClassName")));
}

static const struct view_service *own_service(struct view *v, const struct view_gateway *gateway)
{
    char name[GATEWAY_SERVICE_NAME];
    return view_find_service(v, istr_str(gateway->ns),
                             gateway_service_name(&gateway->origin.uid, name));
}

static bool has_own_address(struct view *v, const struct view_gateway *gateway)
{
    const struct view_service *s = own_service(v, gateway);
    return gateway_has_own_address(doc_root(class_of(v, gateway)->spec), s && s->exists);
}

/* Without this, another Gateway could take requests by naming such a node port in a listener. The Services are read
 * instead of the Gateways, because a Service also receives requests while its Gateway is not served. */
static void reserve_ports(struct builder *b)
{
    const struct view_service *s;
    for (size_t i = 0; (s = view_next_service(b->lookup.view, &i));)
        if (s->exists && gateway_is_service_name(str_of(s->name)))
            for (unsigned p = 0; p < s->port_count; p++)
                b->is_reserved[s->ports[p].node_port] = true;
}

static uint16_t shared_port(struct builder *b, const struct view_gateway *gateway, uint16_t port)
{
    if (!b->is_reserved[port]) return port;
    struct view_object object = view_object_of(&gateway->entry);
    notices_add(
        &b->routes->notices, NOTICE_PORT_TAKEN, &object,
        "port %u is not served, because it is a node port of a Gateway with its own address; "
        "choose a port outside the range of node ports",
        port);
    return 0;
}

static uint16_t proxy_port_of(struct builder *b, const struct view_gateway *gateway, uint16_t port)
{
    if (!has_own_address(b->lookup.view, gateway)) return shared_port(b, gateway, port);
    const struct view_service *s = own_service(b->lookup.view, gateway);
    const struct view_port *found = s ? service_tcp_port(s, port) : NULL;
    return found ? found->node_port : 0;
}

/* --- Gateways and routes --- */

static const struct gateway *parent_of(const struct builder *b, const struct view_gateway *route,
                                       struct mp parent_ref)
{
    struct mp other = mp_get(parent_ref, "namespace");
    struct str ns = other.type == MP_STR ? other.s : istr_str(route->ns);
    struct str name = mp_str(mp_get(parent_ref, "name"));
    if (!parent_ref_names_gateway(parent_ref, istr_str(route->ns), ns, name)) return NULL;
    mem_auto char *key = mem_printf("%.*s/%.*s", STR_ARGS(ns), STR_ARGS(name));
    return map_get(&b->gateways, key, strlen(key));
}

static void add_route(struct builder *b, const struct view_gateway *route, unsigned order)
{
    struct mp spec = doc_root(route->spec);
    if (route_check(spec).reason) return;
    mp_each(it, mp_get(spec, "parentRefs")) {
        const struct gateway *g = parent_of(b, route, it.value);
        struct gateway_fault why;
        if (!g) continue;
        uint64_t attached = gateway_attach(&b->lookup.lookup, istr_str(g->object->ns), g->listeners,
                                           g->count, istr_str(route->ns), spec, it.value, &why);
        for (unsigned i = 0; i < g->count; i++)
            if (attached >> i & 1 && g->listeners[i].proxy_port)
                add_hosts(b, &g->listeners[i], route, order);
    }
}

static void add_certificates(struct builder *b, const struct gateway *g,
                             const struct gateway_listener *l)
{
    mp_each(it, mp_path(l->spec, "tls.certificateRefs")) {
        struct gateway_reference r = certificate_reference(istr_str(g->object->ns), it.value);
        routes_add_certificate(b->routes, &g->object->entry, l->proxy_port, r.ns, r.name,
                               l->hostname);
    }
}

static void add_gateway(struct builder *b, const struct view_gateway *object)
{
    struct str ns = istr_str(object->ns);
    size_t n = ns.n + 1 + strlen(object->name);
    struct gateway *g = mem_zalloc(sizeof *g + n + 1);
    snprintf(g->key, n + 1, "%s/%s", object->ns, object->name);
    g->object = object;
    g->listeners = mem_alloc(GATEWAY_LISTENERS_MAX * sizeof *g->listeners);
    g->count = gateway_listeners(&b->lookup.lookup, ns, doc_root(object->spec), g->listeners);
    map_put(&b->gateways, g->key, n, g);
    for (unsigned i = 0; i < g->count; i++) {
        struct gateway_listener *l = &g->listeners[i];
        if (listener_is_served(l)) l->proxy_port = proxy_port_of(b, object, l->port);
        if (!l->proxy_port) continue;
        host_need(&b->hosts, l, l->hostname);
        routes_add_port(b->routes, l->proxy_port, l->tls);
        if (l->tls) add_certificates(b, g, l);
    }
}

/* A Gateway that requests specific addresses is served only by the nodes that have one of them. */
static bool is_served_here(struct view *v, const struct view_gateway *gateway)
{
    const struct view_node *own = view_find_node(v, istr_str(view_own_node(v)));
    bool asks = false;
    mp_each(it, mp_get(doc_root(gateway->spec), "addresses")) {
        struct str value = mp_str(mp_get(it.value, "value"));
        struct ip ip;
        if (!value.n) continue;
        asks = true;
        for (unsigned i = 0; own && ip_parse(value, &ip) && i < own->ip_count; i++)
            if (ip_equal(ip, own->ips[i])) return true;
    }
    return !asks;
}

static bool is_served(struct view *v, const struct view_gateway *gateway)
{
    const struct view_gateway *class = class_of(v, gateway);
    return class && mp_is(mp_get(doc_root(class->spec), "controllerName"), GATEWAY_CONTROLLER) &&
           !gateway_check(doc_root(gateway->spec)).reason &&
           (has_own_address(v, gateway) || is_served_here(v, gateway));
}

static int by_age(const void *a, const void *b)
{
    const struct view_gateway *x = *(const struct view_gateway *const *)a;
    const struct view_gateway *y = *(const struct view_gateway *const *)b;
    int order =
        (x->origin.created_s > y->origin.created_s) - (x->origin.created_s < y->origin.created_s);
    if (!order) order = strcmp(x->ns, y->ns);
    return order ? order : strcmp(x->name, y->name);
}

static const struct view_gateway **sorted(struct view *v, enum network_type type, size_t *count)
{
    const struct view_gateway **all = NULL, *g;
    size_t cap = 0;
    *count = 0;
    for (size_t i = 0; (g = view_next_gateway(v, type, &i));) {
        if (type == NETWORK_GATEWAY && !is_served(v, g)) continue;
        mem_grow(all, *count, cap, 16); // NOLINT: an array of pointers
        all[(*count)++] = g;
    }
    if (*count) qsort(all, *count, sizeof(struct view_gateway *), by_age);
    return all;
}

/* --- all Gateways --- */

static void builder_free(struct builder *b)
{
    struct gateway *g;
    for (size_t i = 0; (g = map_next(&b->gateways, &i));) {
        mem_free(g->listeners);
        mem_free(g);
    }
    map_free(&b->gateways);
    hosts_free(&b->hosts);
    view_lookup_free(&b->lookup);
    mem_free(b);
}

void routes_add_gateways(struct routes *r, struct view *v, const struct map *refusals,
                         const struct ingress_claims *claims)
{
    size_t count = 0, route_count = 0;
    const struct view_gateway **gateways = sorted(v, NETWORK_GATEWAY, &count);
    if (!count) {
        mem_free(gateways);
        return;
    }
    struct builder *b = mem_new(struct builder);
    const struct view_gateway **routes = sorted(v, NETWORK_ROUTE, &route_count);
    unsigned order = 0;
    b->routes = r;
    view_lookup_init(&b->lookup, v, b->ports);
    gateway_ports_init(b->ports);
    for (size_t i = 0; i < count; i++) gateway_ports_add(b->ports, doc_root(gateways[i]->spec));
    reserve_ports(b);
    for (size_t i = 0; i < count; i++)
        if (!routes_skip_refused(r, refusals, &gateways[i]->entry)) add_gateway(b, gateways[i]);
    for (size_t i = 0; i < route_count; i++) {
        if (!routes_skip_refused(r, refusals, &routes[i]->entry)) add_route(b, routes[i], order);
        order += count_matches(routes[i]);
    }
    hosts_group(&b->hosts);
    hosts_settle_conflicts(&b->hosts, claims, r);
    hosts_write(&b->hosts, &b->lookup, r);
    builder_free(b);
    mem_free(routes);
    mem_free(gateways);
}
