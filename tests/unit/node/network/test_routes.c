/* Routes to other nodes' pods: which are wanted, and the changes that lead there. */
#include "node/network/view_helper.h"

#include "node/host/pod_network/pod_device.h"
#include "node/network/routes/peers.h"
#include "node/network/routes/tunnel.h"

#include <stdlib.h>

/* This machine: 192.0.2.1/24 and a loopback address. */
static struct own_link links[2];
static struct network_self self;
static const struct ip_range cluster = {{4, {10, 244}}, 16};
static const struct own_network own = {&self, links, 2, &cluster, 1};

static int open_all(void **state)
{
    (void)state;
    self = (struct network_self){.node = istr_of("n1")};
    ip_parse(STR("192.0.2.1"), &self.ips[0]);
    ip_range_parse(STR("10.244.1.0/24"), &self.ranges[0]);
    links[0].ip = self.ips[0];
    ip_range_parse(STR("192.0.2.0/24"), &links[0].network);
    ip_parse(STR("127.0.0.1"), &links[1].ip);
    ip_range_parse(STR("127.0.0.0/8"), &links[1].network);
    return 0;
}

static void put_node(struct view *v, const char *name, const char *address, const char *range)
{
    mem_auto char *text =
        mem_printf("{'metadata':{},'spec':{'podCIDRs':['%s']},'status':{'addresses':[{'type':"
                   "'InternalIP','address':'%s'}]}}",
                   range, address);
    view_put_object(v, "nodes", "", name, text);
}

static void assert_changes(struct view *v, const char *ip, const char *bridge)
{
    struct peer_routes wanted = {0}, none = {0};
    struct buf buf_auto a = BUF_INIT, b = BUF_INIT;
    peers_find(v, &own, &wanted, NULL);
    routes_change(&wanted, &none, &none, &self, &a, &b);
    assert_string_equal(a.len ? a.data : "", ip);
    assert_string_equal(b.len ? b.data : "", bridge);
    peer_routes_free(&wanted);
}

static void a_node_of_the_same_network_gets_a_plain_route(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    put_node(v, "n1", "192.0.2.1", "10.244.1.0/24");
    put_node(v, "n2", "192.0.2.2", "10.244.2.0/24");
    assert_changes(v, "route replace 10.244.2.0/24 via 192.0.2.2 metric 183763200 proto 76\n", "");
    view_free(v);
}

static void a_node_behind_a_router_is_reached_through_the_tunnel(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    put_node(v, "n3", "198.51.100.3", "10.244.3.0/24");
    assert_changes(
        v,
        "neigh replace 10.244.3.0 lladdr 02:4c:0a:f4:03:00 dev lv0af40100 nud permanent\n"
        "route replace 10.244.3.0/24 via 10.244.3.0 onlink dev lv0af40100 metric "
        "183763200 proto 76\n",
        "fdb replace 02:4c:0a:f4:03:00 dev lv0af40100 dst 198.51.100.3 vni 15991552 self "
        "permanent\n");
    view_free(v);
}

static void put_kubelet(struct view *v, const char *name, const char *address, const char *range)
{
    mem_auto char *text =
        mem_printf("{'metadata':{},'spec':{'podCIDRs':['%s']},'status':{'addresses':[{'type':"
                   "'InternalIP','address':'%s'}],'nodeInfo':{'kubeletVersion':'v1.34.3'},"
                   "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}}}}",
                   range, address);
    view_put_object(v, "nodes", "", name, text);
}

static void a_kubelet_gets_a_plain_route_or_none(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    put_kubelet(v, "near", "192.0.2.2", "10.244.2.0/24");
    put_kubelet(v, "far", "198.51.100.3", "10.244.3.0/24");
    assert_changes(v, "route replace 10.244.2.0/24 via 192.0.2.2 metric 183763200 proto 76\n", "");
    view_free(v);
}

static void nodes_of_this_machine_need_no_route(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    put_node(v, "n2", "192.0.2.1", "10.244.2.0/24");
    put_node(v, "n3", "127.0.0.1", "10.244.3.0/24");
    assert_changes(v, "", "");
    view_free(v);
}

static void a_range_that_would_take_other_traffic_is_reported_and_not_routed(void **state)
{
    (void)state;
    static const struct {
        const char *address, *range, *notice;
    } cases[] = {
        {"192.0.2.77", "192.0.2.128/29", "overlaps with a network of this machine"},
        {"192.0.2.77", "128.0.0.0/1", "contains the address of this node"},
        {"192.0.2.77", "203.0.113.0/24", "contains the address of a master"},
        {"224.0.0.1", "10.244.7.0/24", NULL},
        {"0.0.0.0", "10.244.7.0/24", NULL},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct view *v = view_new(istr_of("n1"));
        struct peer_routes wanted = {0};
        struct notices refused = {0};
        view_put_object(v, "services", "default", "kubernetes",
                        "{'metadata':{},'spec':{'clusterIP':'10.96.0.1','ports':[{'port':443}]}}");
        view_put_slice(v, "default", "kubernetes", "kubernetes", "[{'port':6443}]",
                       "[{'addresses':['203.0.113.9']}]");
        put_node(v, "n2", "192.0.2.2", "10.88.0.0/24");
        put_node(v, "odd", cases[i].address, cases[i].range);
        peers_find(v, &own, &wanted, &refused);
        assert_int_equal(wanted.count, 1);
        assert_int_equal(wanted.items[0].range.first.bytes[1], 88);
        assert_int_equal(refused.count, cases[i].notice != NULL);
        if (cases[i].notice) assert_non_null(strstr(refused.items[0].text, cases[i].notice));
        notices_free(&refused);
        peer_routes_free(&wanted);
        view_free(v);
    }
}

static void a_node_cannot_take_the_tunnel_address_of_another(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    struct ip_range six;
    assert_true(ip_range_parse(STR("fd00::/64"), &six));
    uint32_t n = pod_route_metric(six);
    mem_auto char *same =
        mem_printf("%u.%u.%u.%u/32", n >> 24, n >> 16 & 255, n >> 8 & 255, n & 255);
    put_node(v, "n2", "198.51.100.2", "fd00::/64");
    put_node(v, "n3", "198.51.100.3", same);
    assert_changes(v, "", "");
    view_free(v);
}

static void only_other_nodes_may_send_to_the_tunnel(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    struct peer_routes wanted = {0};
    struct buf buf_auto rules = BUF_INIT;
    put_node(v, "n2", "192.0.2.2", "10.244.2.0/24");
    put_node(v, "n3", "198.51.100.3", "10.244.3.0/24");
    peers_find(v, &own, &wanted, NULL);
    tunnel_rules(&self, &wanted, &rules);
    assert_non_null(strstr(rules.data, "elements = { 198.51.100.3 }"));
    assert_non_null(strstr(rules.data, "@th,96,24 15991040 ip saddr != @nodes drop"));
    peer_routes_free(&wanted);
    view_free(v);
}

/* --- any sequence of changes, against a model of the kernel --- */

enum { NODES = 12, STEPS = 2000, LINE = 200 };

struct kernel { /* by the node's number: its route, neighbour and forwarding entry, as listed */
    char route[NODES][LINE], neighbour[NODES][LINE], entry[NODES][LINE];
};

static unsigned node_of(const char *text)
{
    unsigned i;
    const char *range = strstr(text, "10.244.");
    if (range) return sscanf(range, "10.244.%u.", &i) == 1 ? i - 100 : NODES;
    return sscanf(strstr(text, "02:4c:0a:f4:"), "02:4c:0a:f4:%x:", &i) == 1 ? i - 100 : NODES;
}

static void apply(struct kernel *k, const struct buf *commands)
{
    struct str rest = {commands->data, commands->len}, line;
    while (rest.p && str_split(&rest, '\n', &line)) {
        char text[LINE];
        if (!line.n) continue;
        snprintf(text, sizeof text, "%.*s", (int)line.n, line.p);
        char *what = strchr(text, ' ') + 1, *about = strchr(what, ' ') + 1;
        unsigned i = node_of(about);
        assert_true(i < NODES);
        char *at = text[0] == 'r' ? k->route[i] : text[0] == 'n' ? k->neighbour[i] : k->entry[i];
        if (what[0] == 'd') assert_true(*at); /* the kernel would complain */
        snprintf(at, LINE, "%s", what[0] == 'd' ? "" : about);
    }
}

/* As 'ip route show' lists them. */
static void list(const struct kernel *k, struct peer_routes *out)
{
    struct buf buf_auto text = BUF_INIT;
    buf_puts(&text, "10.96.0.0/12 dev ls0af40100 scope link src 10.244.1.1 metric 183763200 \n"
                    "10.9.0.0/24 via 192.0.2.9 dev eth0 metric 5 \n");
    for (unsigned i = 0; i < NODES; i++) {
        if (!k->route[i][0]) continue;
        char range[64], via[64];
        assert_int_equal(sscanf(k->route[i], "%63s via %63s", range, via), 2);
        bool tunnel = strstr(k->route[i], "onlink") != NULL;
        buf_printf(&text, "%s via %s dev %s metric 183763200 %s\n", range, via,
                   tunnel ? "lv0af40100" : "eth0", tunnel ? "onlink " : "");
    }
    routes_parse((struct str){text.data, text.len}, &self, out);
}

static void any_change_of_nodes_ends_in_their_routes(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    struct kernel k = {0};
    struct peer_routes made = {0};
    char address[NODES][32] = {0};
    unsigned seed = 15;
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned i = (unsigned)rand_r(&seed) % NODES, kind = (unsigned)rand_r(&seed) % 8;
        mem_auto char *name = mem_printf("p%u", i), *range = mem_printf("10.244.%u.0/24", i + 100);
        snprintf(address[i], sizeof address[i], "%s%u", kind < 3 ? "192.0.2." : "198.51.100.",
                 10 + (unsigned)rand_r(&seed) % 50);
        if (kind > 5) address[i][0] = '\0';
        if (address[i][0])
            put_node(v, name, address[i], range);
        else
            view_put_object(v, "nodes", "", name, NULL);
        if (rand_r(&seed) % 4 == 0) k.route[i][0] = '\0';     /* somebody removes it */
        if (rand_r(&seed) % 16 == 0) peer_routes_free(&made); /* another agent starts */
        view_tell_revision(v, step + 1);
        struct peer_routes wanted = {0}, listed = {0};
        struct buf buf_auto ip = BUF_INIT, bridge = BUF_INIT;
        peers_find(v, &own, &wanted, NULL);
        if (!peers_need_tunnel(&wanted)) { /* the device goes, with all on it */
            memset(k.neighbour, 0, sizeof k.neighbour);
            memset(k.entry, 0, sizeof k.entry);
            for (unsigned n = 0; n < NODES; n++)
                if (strstr(k.route[n], "onlink")) k.route[n][0] = '\0';
        }
        list(&k, &listed);
        routes_change(&wanted, &made, &listed, &self, &ip, &bridge);
        apply(&k, &ip);
        apply(&k, &bridge);
        for (unsigned n = 0; n < NODES; n++) {
            bool near = strncmp(address[n], "192", 3) == 0;
            mem_auto char *to = mem_printf(" dst %s ", address[n]),
                          *via = near ? mem_printf(" via %s ", address[n])
                                      : mem_printf(" via 10.244.%u.0 onlink ", n + 100);
            assert_int_equal(k.route[n][0] != '\0', address[n][0] != '\0');
            if (!address[n][0]) continue;
            assert_non_null(strstr(k.route[n], via));
            if (!near) assert_non_null(strstr(k.entry[n], to));
            if (!near) assert_true(k.neighbour[n][0]);
        }
        peer_routes_free(&made);
        made = wanted;
        peer_routes_free(&listed);
        list(&k, &listed);
        buf_clear(&ip), buf_clear(&bridge);
        routes_change(&made, &made, &listed, &self, &ip, &bridge);
        assert_int_equal(ip.len + bridge.len, 0);
        peer_routes_free(&listed);
    }
    peer_routes_free(&made);
    view_free(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_of_the_same_network_gets_a_plain_route),
        cmocka_unit_test(a_node_behind_a_router_is_reached_through_the_tunnel),
        cmocka_unit_test(a_kubelet_gets_a_plain_route_or_none),
        cmocka_unit_test(nodes_of_this_machine_need_no_route),
        cmocka_unit_test(a_range_that_would_take_other_traffic_is_reported_and_not_routed),
        cmocka_unit_test(a_node_cannot_take_the_tunnel_address_of_another),
        cmocka_unit_test(only_other_nodes_may_send_to_the_tunnel),
        cmocka_unit_test(any_change_of_nodes_ends_in_their_routes),
    };
    return cmocka_run_group_tests(tests, open_all, NULL);
}
