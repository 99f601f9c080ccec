#include "node/network/routes/peers.h"

#include "base/mem.h"
#include "node/host/pod_network/pod_device.h"

#include <inttypes.h>
#include <stdio.h>

/* --- which routes are wanted --- */

static bool is_own(struct ip ip, const struct own_link *links, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (ip_equal(links[i].ip, ip)) return true;
    return false;
}

static bool is_near(struct ip ip, const struct own_link *links, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (ip_range_contains(links[i].network, ip)) return true;
    return false;
}

/* Returns the peer's end of the tunnel, which must have the same IP family as this node's first address. */
static struct ip tunnel_end(const struct view_node *n, const struct network_self *self)
{
    for (unsigned i = 0; i < n->ip_count; i++)
        if (n->ips[i].size == self->ips[0].size) return n->ips[i];
    return (struct ip){0};
}

static void add(struct peer_routes *p, const struct peer_route *route)
{
    mem_grow(p->items, p->count, p->cap, 16);
    p->items[p->count++] = *route;
}

static void node_add(const struct view_node *n, const struct network_self *self,
                     const struct own_link *links, size_t link_count, struct peer_routes *out)
{
    for (unsigned i = 0; n->range_count && i < n->ip_count; i++)
        if (is_own(n->ips[i], links, link_count)) return;
    for (unsigned r = 0; r < n->range_count; r++) {
        struct peer_route route = {.range = n->ranges[r], .number = pod_route_metric(n->ranges[0])};
        for (unsigned i = 0; i < n->ip_count && !route.address.size; i++)
            if (n->ips[i].size == route.range.first.size && is_near(n->ips[i], links, link_count))
                route.address = n->ips[i];
        /* A kubelet node has no tunnel endpoint, so traffic to its pods is left to the machine's other routes. */
        if (!route.address.size && !n->is_kubelet) {
            route.address = tunnel_end(n, self);
            route.tunnel = true;
        }
        if (route.address.size) add(out, &route);
    }
}

static void index_make(struct peer_routes *p)
{
    for (size_t i = 0; i < p->count; i++)
        map_put(&p->by_range, &p->items[i].range, sizeof p->items[i].range, &p->items[i]);
}

void peers_find(const struct view *v, const struct network_self *self, const struct own_link *links,
                size_t link_count, struct peer_routes *out)
{
    const struct view_node *n;
    for (size_t i = 0; (n = view_next_node(v, &i));)
        if (n->name != self->node && !n->gone) node_add(n, self, links, link_count, out);
    index_make(out);
}

void peer_routes_free(struct peer_routes *p)
{
    mem_free(p->items);
    map_free(&p->by_range);
    *p = (struct peer_routes){0};
}

bool peers_need_tunnel(const struct peer_routes *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->items[i].tunnel) return true;
    return false;
}

/* --- the kernel's routes --- */

void tunnel_name(const struct network_self *self, char out[16])
{
    snprintf(out, 16, "lv%08" PRIx32, pod_route_metric(self->ranges[0]));
}

uint32_t tunnel_number(uint32_t node_number)
{
    return node_number & 0xffffff;
}

static bool line_parse(struct str line, uint32_t metric, const char *tunnel,
                       struct peer_route *route)
{
    struct str word, value;
    uint64_t number = 0;
    if (!str_split(&line, ' ', &word) || !ip_range_parse(word, &route->range)) return false;
    while (line.p && str_split(&line, ' ', &word)) {
        bool via = str_is(word, "via"), dev = str_is(word, "dev");
        if (!via && !dev && !str_is(word, "metric")) continue;
        if (!str_split(&line, ' ', &value)) return false;
        if (via && !ip_parse(value, &route->address)) return false;
        if (dev) route->tunnel = str_is(value, tunnel);
        if (!via && !dev && !str_to_u64(value, &number)) return false;
    }
    return number == metric && route->address.size;
}

void routes_parse(struct str listing, const struct network_self *self, struct peer_routes *out)
{
    char tunnel[16];
    struct str line;
    tunnel_name(self, tunnel);
    while (listing.p && str_split(&listing, '\n', &line)) {
        struct peer_route route = {0};
        if (line_parse(line, pod_route_metric(self->ranges[0]), tunnel, &route)) add(out, &route);
    }
    index_make(out);
}

/* --- changes --- */

struct change_texts {
    struct buf *ip, *bridge;
    uint32_t metric;
    char tunnel[16];
};

static const char *mac_text(uint32_t number, char out[18])
{
    snprintf(out, 18, "02:4c:%02x:%02x:%02x:%02x", number >> 24, number >> 16 & 255,
             number >> 8 & 255, number & 255);
    return out;
}

static void put_route(const struct change_texts *t, const struct peer_route *r)
{
    char range[IP_RANGE_TEXT], via[IP_TEXT], mac[18], address[IP_TEXT];
    ip_range_text(r->range, range);
    ip_text(r->tunnel ? r->range.first : r->address, via);
    if (r->tunnel) {
        mac_text(r->number, mac);
        buf_printf(t->ip, "neigh replace %s lladdr %s dev %s nud permanent\n", via, mac, t->tunnel);
        buf_printf(t->bridge, "fdb replace %s dev %s dst %s vni %u self permanent\n", mac,
                   t->tunnel, ip_text(r->address, address), tunnel_number(r->number));
    }
    buf_printf(t->ip, "route replace %s via %s%s%s metric %u proto %d\n", range, via,
               r->tunnel ? " onlink dev " : "", r->tunnel ? t->tunnel : "", t->metric,
               ROUTE_PROTOCOL);
}

static void drop_tunnel(const struct change_texts *t, const struct peer_route *r)
{
    char mac[18], via[IP_TEXT];
    buf_printf(t->ip, "neigh del %s dev %s\n", ip_text(r->range.first, via), t->tunnel);
    buf_printf(t->bridge, "fdb del %s dev %s self\n", mac_text(r->number, mac), t->tunnel);
}

static const struct peer_route *find(const struct peer_routes *p, struct ip_range range)
{
    return map_get(&p->by_range, &range, sizeof range);
}

static bool same(const struct peer_route *a, const struct peer_route *b)
{
    return a && b && a->tunnel == b->tunnel && ip_equal(a->address, b->address);
}

/* Returns whether the kernel's route matches the wanted one. For a tunnel route, the gateway that the kernel lists is
 * the network address of the peer's pod CIDR, such as 10.244.3.0, and not the peer's own address. */
static bool is_listed(const struct peer_route *listed, const struct peer_route *wanted)
{
    struct ip via = wanted->tunnel ? wanted->range.first : wanted->address;
    return listed && listed->tunnel == wanted->tunnel && ip_equal(listed->address, via);
}

void routes_change(const struct peer_routes *wanted, const struct peer_routes *made,
                   const struct peer_routes *listed, const struct network_self *self,
                   struct buf *ip, struct buf *bridge)
{
    struct change_texts t = {ip, bridge, pod_route_metric(self->ranges[0]), {0}};
    char range[IP_RANGE_TEXT];
    tunnel_name(self, t.tunnel);
    /* Stale tunnel entries are deleted only if a tunnel is still needed. Otherwise the VXLAN device and all its entries
     * are already gone. */
    bool has_tunnel = peers_need_tunnel(wanted);
    for (size_t i = 0; has_tunnel && i < made->count; i++) {
        const struct peer_route *m = &made->items[i], *w = find(wanted, m->range);
        if (m->tunnel && (!w || !w->tunnel)) drop_tunnel(&t, m);
    }
    for (size_t i = 0; i < listed->count; i++)
        if (!find(wanted, listed->items[i].range))
            buf_printf(ip, "route del %s metric %u proto %d\n",
                       ip_range_text(listed->items[i].range, range), t.metric, ROUTE_PROTOCOL);
    for (size_t i = 0; i < wanted->count; i++) {
        const struct peer_route *w = &wanted->items[i];
        if (!is_listed(find(listed, w->range), w) || !same(find(made, w->range), w))
            put_route(&t, w);
    }
}
