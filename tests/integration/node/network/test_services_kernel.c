/* Services with the real kernel: a node with pods in network namespaces. */
#include "node/host/pod_network/pod_device.h"
#include "node/network/namespaces.h"
#include "node/network/services/ruleset.h"
#include "node/network/services/services.h"
#include "node/network/view_helper.h"

#include <pthread.h>
#include <stdatomic.h>

static const struct network_self self = {
    .ips = {{4, {192, 0, 2, 1}}, {16, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}}},
    .ranges = {{{4, {10, 244, 1, 0}}, 24}, {{16, {0xfd}}, 112}},
    .dir = "/nowhere",
    .device = "lstest",
};

enum { PODS = 3 };

struct fixture {
    struct machine machine;
    uv_loop_t loop;
    struct view *view;
    struct services *services;
    int tcp[PODS], udp[PODS]; /* servers in the pods, port 8080 */
    uint64_t revision;
};

static void fixture_settle(struct fixture *s)
{
    view_tell_revision(s->view, ++s->revision);
    while (!services_are_written(s->services)) {
        poll(NULL, 0, 1);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
}

static void services_start(struct fixture *s)
{
    struct error err = {0};
    s->view = view_new(istr_of("n1"));
    if (services_open(&s->services, &s->loop, s->view, &self, &err)) fail_msg("%s", err.text);
}

static void services_stop(struct fixture *s)
{
    services_close(s->services);
    view_free(s->view);
    while (uv_run(&s->loop, UV_RUN_DEFAULT)) {
    }
}

static int begin(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    *state = s;
    if (!machine_open(&s->machine)) return mem_free(s), *state = NULL, 0;
    for (int i = 0; i < PODS; i++) {
        s->tcp[i] = server_open(&s->machine, POD_A + i, SOCK_STREAM, 8080);
        s->udp[i] = server_open(&s->machine, POD_A + i, SOCK_DGRAM, 8080);
    }
    uv_loop_init(&s->loop);
    services_start(s);
    return 0;
}

static int end(void **state)
{
    struct fixture *s = *state;
    if (!s) return 0;
    services_stop(s);
    uv_loop_close(&s->loop);
    for (int i = 0; i < PODS; i++) close(s->tcp[i]), close(s->udp[i]);
    machine_close(&s->machine);
    mem_free(s);
    return 0;
}

/* --- objects --- */

/* Both families, for TCP and UDP, port 80 and node port 30080. */
static void service_put(struct fixture *s, const char *type, const char *spec, const char *status)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{},'spec':{'type':'%s','clusterIP':'10.96.0.9','clusterIPs':['10.96.0.9',"
        "'fd96::9'],'ports':[{'name':'t','port':80,'protocol':'TCP','nodePort':30080},"
        "{'name':'u','port':80,'protocol':'UDP','nodePort':30080}]%s%s}%s%s}",
        type, *spec ? "," : "", spec, *status ? ",'status':" : "", status);
    view_put_object(s->view, "services", "shop", "web", json);
}

/* `pods` is a text like "ac": these pods are ready. */
static void endpoints_put(struct fixture *s, const char *pods)
{
    for (int six = 0; six < 2; six++) {
        buf_auto struct buf b = BUF_INIT;
        buf_printf(&b,
                   "{'metadata':{'labels':{'kubernetes.io/service-name':'web'}},'addressType':'%s',"
                   "'ports':[{'name':'t','protocol':'TCP','port':8080},"
                   "{'name':'u','protocol':'UDP','port':8080}],'endpoints':[",
                   six ? "IPv6" : "IPv4");
        for (const char *p = pods; *p; p++)
            buf_printf(&b, "%s{'addresses':['%s%d'],'nodeName':'n1'}", p == pods ? "" : ",",
                       six ? "fd00::" : "10.244.1.", *p - 'a' + 2);
        buf_puts(&b, "]}");
        view_put_object(s->view, "endpointslices.discovery.k8s.io", "shop",
                        six ? "web-six" : "web-four", b.data);
    }
}

/* --- clients --- */

/* Which pod answers a new connection, as 'a' to 'c'; 'r': refused at once; 't': it timed out. */
static char reach(struct fixture *s, enum place from, const char *ip, uint16_t port, char *client)
{
    int fd = client_open(&s->machine, from, SOCK_STREAM, ip, port);
    if (fd < 0) return fd == -ECONNREFUSED ? 'r' : 't';
    int pod = servers_reached(s->tcp, PODS, SOCK_STREAM, client);
    close(fd);
    return (char)(pod < 0 ? 'x' : 'a' + pod);
}

/* The pods that answer many connections, as "ac". */
static const char *reach_all(struct fixture *s, enum place from, const char *ip, uint16_t port)
{
    static char all[8];
    bool seen[128] = {0};
    for (int i = 0; i < 30; i++) seen[(unsigned char)reach(s, from, ip, port, NULL)] = true;
    char *out = all;
    for (unsigned c = 0; c < sizeof seen; c++)
        if (seen[c] && out < all + sizeof all - 1) *out++ = (char)c;
    *out = '\0';
    return all;
}

/* Clients with an endpoint that has gone leave it soon after. */
static void clients_leave(struct fixture *s)
{
    for (int i = 0; i < 300; i++) {
        poll(NULL, 0, 1);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
}

static int udp_send(struct fixture *s, int fd)
{
    return send(fd, "x", 1, 0) == 1 ? servers_reached(s->udp, PODS, SOCK_DGRAM, NULL) : -errno;
}

#define FIXTURE(state)                                                                             \
    struct fixture *s = *(state);                                                                  \
    if (!s) skip()

/* --- tests --- */

static void every_client_reaches_every_endpoint(void **state)
{
    FIXTURE(state);
    service_put(s, "NodePort", "", "");
    endpoints_put(s, "ab");
    fixture_settle(s);
    static const enum place places[] = {NODE, OUTSIDER, POD_A, POD_C};
    for (unsigned i = 0; i < sizeof places / sizeof *places; i++) {
        assert_string_equal(reach_all(s, places[i], "10.96.0.9", 80), "ab");
        assert_string_equal(reach_all(s, places[i], "fd96::9", 80), "ab");
        assert_string_equal(reach_all(s, places[i], "192.0.2.1", 30080), "ab");
        assert_string_equal(reach_all(s, places[i], "2001:db8::1", 30080), "ab");
    }
    char client[IP_TEXT];
    reach(s, POD_C, "10.96.0.9", 80, client);
    assert_string_equal(client, "10.244.1.4"); /* pods see each other's addresses */
}

static void ports_without_endpoints_refuse_at_once(void **state)
{
    FIXTURE(state);
    service_put(s, "NodePort", "", "");
    fixture_settle(s);
    for (int i = 0; i < 20; i++) assert_int_equal(reach(s, POD_A, "10.96.0.9", 80, NULL), 'r');
    assert_int_equal(reach(s, NODE, "10.96.0.9", 80, NULL), 'r');
    assert_int_equal(reach(s, OUTSIDER, "192.0.2.1", 30080, NULL), 'r');
    endpoints_put(s, "a");
    fixture_settle(s);
    assert_int_equal(reach(s, POD_B, "10.96.0.9", 80, NULL), 'a');
    assert_int_equal(reach(s, POD_B, "10.96.0.9", 81, NULL), 'r'); /* not a port of the service */
}

static void a_local_policy_keeps_the_clients_address(void **state)
{
    FIXTURE(state);
    char client[IP_TEXT];
    service_put(s, "NodePort", "", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "192.0.2.1", 30080, client), 'a');
    assert_string_not_equal(client, "192.0.2.2");
    service_put(s, "NodePort", "'externalTrafficPolicy':'Local'", "");
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "192.0.2.1", 30080, client), 'a');
    assert_string_equal(client, "192.0.2.2");
    assert_int_equal(reach(s, POD_B, "192.0.2.1", 30080, NULL), 'a');
}

static void affinity_holds_until_the_endpoint_goes(void **state)
{
    FIXTURE(state);
    static const char *const addresses[] = {"10.96.0.9", "fd96::9"};
    service_put(s, "ClusterIP", "'sessionAffinity':'ClientIP'", "");
    for (int i = 0; i < 2; i++) {
        endpoints_put(s, "abc");
        fixture_settle(s);
        char first = reach(s, OUTSIDER, addresses[i], 80, NULL);
        char other = reach(s, POD_B, addresses[i], 80, NULL);
        assert_string_equal(reach_all(s, OUTSIDER, addresses[i], 80), ((char[]){first, '\0'}));
        char rest[PODS] = "", *at = rest;
        for (char c = 'a'; c <= 'c'; c++)
            if (c != first) *at++ = c;
        endpoints_put(s, rest);
        fixture_settle(s);
        char second = first;
        for (int tries = 0; second == first && tries < 50; tries++) {
            clients_leave(s);
            second = reach(s, OUTSIDER, addresses[i], 80, NULL);
        }
        assert_true(strchr(rest, second) && second);
        endpoints_put(s, "abc");
        fixture_settle(s);
        assert_string_equal(reach_all(s, OUTSIDER, addresses[i], 80), ((char[]){second, '\0'}));
        if (other == first) continue;
        assert_string_equal(reach_all(s, POD_B, addresses[i], 80), ((char[]){other, '\0'}));
    }
    service_put(s, "ClusterIP", "", "");
    fixture_settle(s);
    assert_string_equal(reach_all(s, OUTSIDER, "10.96.0.9", 80), "abc");
}

static void udp_clients_leave_an_endpoint_that_goes(void **state)
{
    FIXTURE(state);
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    int fd = client_open(&s->machine, POD_C, SOCK_DGRAM, "10.96.0.9", 80);
    assert_int_equal(udp_send(s, fd), 0);
    endpoints_put(s, "ab");
    fixture_settle(s);
    assert_int_equal(udp_send(s, fd), 0); /* the same port, so the same connection */
    endpoints_put(s, "b");
    fixture_settle(s);
    int reached = 0;
    for (int tries = 0; reached == 0 && tries < 50; tries++) {
        clients_leave(s);
        reached = udp_send(s, fd);
    }
    assert_int_equal(reached, 1);
    close(fd);
}

static void load_balancers_admit_their_source_ranges(void **state)
{
    FIXTURE(state);
    static const char status[] = "{'loadBalancer':{'ingress':[{'ip':'203.0.113.5'}]}}";
    endpoints_put(s, "a");
    service_put(s, "LoadBalancer", "", status);
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "203.0.113.5", 80, NULL), 'a');
    service_put(s, "LoadBalancer", "'loadBalancerSourceRanges':['192.0.2.3/32']", status);
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "203.0.113.5", 80, NULL), 't');
    service_put(s, "LoadBalancer", "'loadBalancerSourceRanges':['192.0.2.3/32','192.0.2.2/31']",
                status);
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "203.0.113.5", 80, NULL), 'a');
}

/* What a load balancer is told at the health check port: "HTTP/1.1 200 OK" and so on. */
static void health_ask(struct fixture *s, const char *ip, char out[16])
{
    static const char question[] = "GET / HTTP/1.1\r\nHost: n1\r\n\r\n";
    int fd = client_open(&s->machine, OUTSIDER, SOCK_STREAM, ip, 31000);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, question, sizeof question - 1), sizeof question - 1);
    ssize_t n = 0;
    while ((n = recv(fd, out, 15, MSG_DONTWAIT)) < 0 && errno == EAGAIN) {
        poll(NULL, 0, 1);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(n, 15);
    out[n] = '\0';
    close(fd);
}

/* Sends the request one byte at a time, and reads until the server has closed its side. */
static void health_exchange(struct fixture *s, const char *request, struct buf *response)
{
    int fd = client_open(&s->machine, OUTSIDER, SOCK_STREAM, "192.0.2.1", 31000);
    char piece[512];
    assert_true(fd >= 0);
    for (const char *c = request; *c; c++) {
        assert_int_equal(send(fd, c, 1, MSG_NOSIGNAL), 1);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
    buf_clear(response);
    for (ssize_t n; (n = recv(fd, piece, sizeof piece, MSG_DONTWAIT));) {
        assert_true(n > 0 || errno == EAGAIN);
        if (n > 0) buf_append(response, piece, (size_t)n);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
    close(fd);
}

static void health_checks_get_one_response_whatever_they_send(void **state)
{
    FIXTURE(state);
#define HEALTH_HEAD                                                                                \
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"                                        \
    "X-Load-Balancing-Endpoint-Weight: 2\r\nContent-Length: 91\r\nConnection: close\r\n\r\n"
    static const char whole[] =
        HEALTH_HEAD "{\"service\":{\"namespace\":\"shop\",\"name\":\"web\"},"
                    "\"localEndpoints\":2,\"serviceProxyHealthy\":true}";
    buf_auto struct buf response = BUF_INIT;
    service_put(s, "LoadBalancer", "'externalTrafficPolicy':'Local','healthCheckNodePort':31000",
                "");
    endpoints_put(s, "a");
    fixture_settle(s);
    int idle = client_open(&s->machine, OUTSIDER, SOCK_STREAM, "192.0.2.1", 31000);
    health_exchange(s, "GET /healthz HTTP/1.1\r\nHost: n1\r\n\r\n", &response);
    assert_string_equal(response.data, whole);
    health_exchange(s, "\xff\1 not HTTP", &response);
    assert_string_equal(response.data, whole);
    health_exchange(s, "HEAD / HTTP/1.0\r\n\r\n", &response);
    assert_string_equal(response.data, HEALTH_HEAD);
    service_put(s, "ClusterIP", "", "");
    fixture_settle(s);
    assert_int_equal(recv(idle, response.data, 1, 0), 0);
    close(idle);
}

/* Another node of the same machine may have answered until now. */
static void a_health_check_port_in_use_is_tried_again(void **state)
{
    FIXTURE(state);
    static const char spec[] = "'externalTrafficPolicy':'Local','healthCheckNodePort':31000";
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(31000)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    char answer[16];
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(fd, 1), 0);
    service_put(s, "LoadBalancer", spec, "");
    fixture_settle(s);
    close(fd);
    for (int i = 0; i < 300 && reach(s, OUTSIDER, "192.0.2.1", 31000, NULL) == 'r'; i++) {
        poll(NULL, 0, 10);
        uv_run(&s->loop, UV_RUN_NOWAIT);
    }
    health_ask(s, "192.0.2.1", answer);
    assert_string_equal(answer, "HTTP/1.1 503 Se");
}

static void health_checks_tell_whether_endpoints_are_here(void **state)
{
    FIXTURE(state);
    static const char spec[] = "'externalTrafficPolicy':'Local','healthCheckNodePort':31000";
    char answer[16];
    service_put(s, "LoadBalancer", spec, "");
    fixture_settle(s);
    health_ask(s, "192.0.2.1", answer);
    assert_string_equal(answer, "HTTP/1.1 503 Se");
    endpoints_put(s, "a");
    fixture_settle(s);
    health_ask(s, "192.0.2.1", answer);
    assert_string_equal(answer, "HTTP/1.1 200 OK");
    health_ask(s, "2001:db8::1", answer);
    assert_string_equal(answer, "HTTP/1.1 200 OK");
    service_put(s, "ClusterIP", "", "");
    fixture_settle(s);
    assert_int_equal(reach(s, OUTSIDER, "192.0.2.1", 31000, NULL), 'r');
}

static void rules_return_after_another_program_removed_them(void **state)
{
    FIXTURE(state);
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    commands_run("nft", "-f", "flush ruleset\n");
    endpoints_put(s, "b");
    fixture_settle(s);
    assert_string_equal(reach_all(s, POD_C, "10.96.0.9", 80), "b");
}

static void a_removed_node_leaves_no_rules(void **state)
{
    FIXTURE(state);
    buf_auto struct buf rules = BUF_INIT;
    service_put(s, "ClusterIP", "", "");
    fixture_settle(s);
    services_remove(self.device);
    assert_int_equal(exec_run(EXEC("nft", "list", "ruleset"), NULL, &rules, NULL), 0);
    assert_int_equal(rules.len, 0);
}

/* --- another node on this machine --- */

/* Its address is 10.244.2.1. It may belong to another cluster, so it has a view of its own. */
static void neighbour_open(struct fixture *other)
{
    static struct network_self neighbour;
    struct error err = {0};
    neighbour = self;
    neighbour.device = "lsother";
    neighbour.ranges[0].first.bytes[2] = 2;
    neighbour.ips[0] = (struct ip){4, {10, 244, 2, 1}};
    commands_run("ip", "-batch", "address add 10.244.2.1/32 dev services\n");
    uv_loop_init(&other->loop);
    other->view = view_new(istr_of("n2"));
    assert_int_equal(services_open(&other->services, &other->loop, other->view, &neighbour, &err),
                     0);
}

static void neighbour_close(struct fixture *other)
{
    services_stop(other);
    uv_loop_close(&other->loop);
}

/* Of rules with the same priority the kernel follows the youngest first. */

/* The neighbour has the same address for a service without endpoints. */
static void pods_are_served_by_their_own_node(void **state)
{
    FIXTURE(state);
    struct fixture other = {0};
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "b");
    fixture_settle(s);
    neighbour_open(&other);
    service_put(&other, "ClusterIP", "", "");
    fixture_settle(&other);
    assert_int_equal(reach(s, POD_A, "10.96.0.9", 80, NULL), 'b');
    assert_int_equal(reach(s, POD_B, "10.96.0.9", 80, NULL), 'b');
    neighbour_close(&other);
}

static void pods_reach_node_ports_of_a_neighbour(void **state)
{
    FIXTURE(state);
    struct fixture other = {0};
    neighbour_open(&other);
    service_put(&other, "NodePort", "'sessionAffinity':'ClientIP'", "");
    endpoints_put(&other, "abc");
    fixture_settle(&other);
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "b");
    fixture_settle(s);
    const char first[] = {reach(s, POD_A, "10.244.2.1", 30080, NULL), '\0'};
    assert_string_equal(reach_all(s, POD_A, "10.244.2.1", 30080), first);
    assert_int_equal(reach(s, POD_A, "10.96.0.9", 80, NULL), 'b');
    neighbour_close(&other);
}

/* --- masters on loopback --- */

/* Who connects there, as the server sees it; -1: nobody. */
static int master_reached(struct fixture *s, int server, enum place from, const char *ip,
                          uint16_t port)
{
    int fd = client_open(&s->machine, from, SOCK_STREAM, ip, port);
    if (fd < 0) return -1;
    int got = servers_reached(&server, 1, SOCK_STREAM, NULL);
    close(fd);
    return got;
}

/* Their endpoints name the address of a node on their machine. */
static void a_nodes_address_leads_to_masters_on_loopback(void **state)
{
    FIXTURE(state);
    struct fixture other = {0};
    struct sockaddr_storage at;
    socklen_t n = socket_address("127.0.0.1", 6443, &at);
    int server = socket_in(&s->machine, NODE, AF_INET, SOCK_STREAM | SOCK_NONBLOCK);
    assert_int_equal(bind(server, (struct sockaddr *)&at, n) | listen(server, 8), 0);
    setting_write("/proc/sys/net/ipv4/conf/pod2/route_localnet", "1");
    neighbour_open(&other);
    view_put_object(
        other.view, "nodes", "", "n2",
        "{'metadata':{},'spec':{'podCIDR':'10.244.2.0/24','podCIDRs':['10.244.2.0/24']},"
        "'status':{'addresses':[{'type':'InternalIP','address':'10.244.2.1'}]}}");
    view_put_object(other.view, "services", "default", "kubernetes",
                    "{'metadata':{},'spec':{'clusterIP':'10.96.0.1','clusterIPs':['10.96.0.1'],"
                    "'ports':[{'name':'https','port':443,'protocol':'TCP'}]}}");
    view_put_slice(other.view, "default", "kubernetes", "kubernetes",
                   "[{'name':'https','port':6443,'protocol':'TCP'}]",
                   "[{'addresses':['10.244.2.1']}]");
    fixture_settle(&other);
    assert_int_equal(master_reached(s, server, POD_A, "10.244.2.1", 6443), 0);
    assert_int_equal(master_reached(s, server, POD_A, "10.96.0.1", 443), 0);
    assert_int_equal(master_reached(s, server, NODE, "10.244.2.1", 6443), 0);
    assert_int_equal(master_reached(s, server, OUTSIDER, "10.244.2.1", 6443), -1);
    neighbour_close(&other);
    close(server);
}

/* --- nothing is lost --- */

struct load {
    struct fixture *fixture;
    atomic_bool stop;
    unsigned connections, lost;
};

/* The servers' queues of new connections are emptied by nobody, so they are long enough. */
static void *load_run(void *arg)
{
    struct load *l = arg;
    while (!l->stop) {
        int fd = client_open(&l->fixture->machine, POD_C, SOCK_STREAM, "10.96.0.9", 80);
        l->connections++;
        l->lost += fd < 0;
        if (fd >= 0) close(fd);
        for (int i = 0; i < PODS; i++) close(accept(l->fixture->tcp[i], NULL, NULL));
    }
    return NULL;
}

static void no_connection_is_lost_while_rules_change_and_the_agent_restarts(void **state)
{
    FIXTURE(state);
    static const char *const pods[] = {"ab", "b", "abc", "ac", "a"};
    struct load load = {.fixture = s};
    pthread_t thread;
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    int before = client_open(&s->machine, POD_C, SOCK_STREAM, "10.96.0.9", 80);
    int answers = accept(s->tcp[0], NULL, NULL);
    assert_true(before >= 0 && answers >= 0);
    pthread_create(&thread, NULL, load_run, &load);
    for (int i = 0; i < 40; i++) {
        if (i % 10 == 9) { /* another agent starts with an empty view */
            services_stop(s);
            services_start(s);
            service_put(s, "ClusterIP", "", "");
        }
        endpoints_put(s, pods[i % 5]);
        fixture_settle(s);
    }
    load.stop = true;
    pthread_join(thread, NULL);
    assert_in_range(load.connections, 40, UINT32_MAX);
    assert_int_equal(load.lost, 0);
    char byte = 'x';
    assert_int_equal(write(before, &byte, 1), 1);
    assert_int_equal(read(answers, &byte, 1), 1);
    close(before), close(answers);
}

/* Behind the agent's back. */
static void tcp_endpoint_remove(const char *ip, uint16_t port, unsigned number)
{
    struct nft *nft;
    struct ip address;
    struct nft_element e = {0};
    buf_auto struct buf table = BUF_INIT;
    assert_true(ip_parse(str_of(ip), &address));
    nft_put_ip(&e.key, address);
    nft_put_port(&e.key, port);
    nft_put_number(&e.key, number);
    struct nft_changes *changes = nft_changes_new(service_sets, 2 * SERVICE_SETS_COUNT);
    nft_remove(changes, set_of(MAP_TCP, address.size), &e);
    assert_int_equal(nft_open(&nft, NULL), 0);
    assert_int_equal(nft_tables(nft, "lstest-services-", &table, NULL), 0);
    assert_int_equal(nft_commit(nft, table.data, changes, NULL), 0);
    nft_changes_free(changes);
    nft_close(nft);
}

/* What a packet finds if a transaction shortens the list between its two lookups. */
static void a_number_that_has_just_gone_leads_to_the_first_endpoint(void **state)
{
    FIXTURE(state);
    service_put(s, "NodePort", "'externalTrafficPolicy':'Local'", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    endpoints_put(s, "ab");
    fixture_settle(s);
    tcp_endpoint_remove("10.96.0.9", 80, 1);
    tcp_endpoint_remove("fd96::9", 80, 1);
    tcp_endpoint_remove("192.0.2.1", 30080, OUTSIDE_NUMBERS + 1);
    assert_string_equal(reach_all(s, POD_C, "10.96.0.9", 80), "a");
    assert_string_equal(reach_all(s, POD_C, "fd96::9", 80), "a");
    assert_string_equal(reach_all(s, OUTSIDER, "192.0.2.1", 30080), "a");
}

static void affinity_outlives_a_restart_of_the_agent(void **state)
{
    FIXTURE(state);
    service_put(s, "ClusterIP", "'sessionAffinity':'ClientIP'", "");
    endpoints_put(s, "abc");
    fixture_settle(s);
    char first = reach(s, OUTSIDER, "10.96.0.9", 80, NULL);
    services_stop(s);
    services_start(s);
    service_put(s, "ClusterIP", "'sessionAffinity':'ClientIP'", "");
    endpoints_put(s, "abc");
    fixture_settle(s);
    assert_string_equal(reach_all(s, OUTSIDER, "10.96.0.9", 80), ((char[]){first, '\0'}));
}

/* The node gets its real device, with the routes for the whole Service range of earlier releases. */
static void device_make(void)
{
    mem_auto char *text =
        mem_printf("link del services\nlink add lstest type bridge\nlink set lstest up\n"
                   "address add fd00::1/128 dev lstest nodad\n"
                   "route add 10.96.0.0/12 dev lstest src 10.244.1.1 metric %u proto 76\n"
                   "route add fd96::/108 dev lstest src fd00::1 metric %u proto 76\n",
                   pod_route_metric(self.ranges[0]), pod_route_metric(self.ranges[0]));
    commands_run("ip", "-batch", text);
}

static void assert_connects(struct fixture *s, enum place from, const char *ip, enum place to)
{
    int server = server_open(&s->machine, to, SOCK_STREAM, 7070), fd = -1;
    for (int i = 0; i < 10 && fd < 0; i++) /* IPv6 links need a moment to find their neighbours. */
        fd = client_open(&s->machine, from, SOCK_STREAM, ip, 7070);
    if (fd < 0) fail_msg("%s: %s", ip, strerror(-fd));
    assert_int_equal(servers_reached(&server, 1, SOCK_STREAM, NULL), 0);
    close(fd), close(server);
}

static void other_addresses_of_the_service_range_are_left_alone(void **state)
{
    FIXTURE(state);
    device_make();
    commands_run("ip", "-batch",
                 "route add 10.0.0.0/8 via 192.0.2.2\nroute add default via 2001:db8::2\n");
    place_enter(&s->machine, OUTSIDER);
    commands_run("ip", "-batch",
                 "address add 10.100.0.5/32 dev lo\naddress add fd96::5/128 dev lo nodad\n"
                 "route replace default via 192.0.2.1 src 10.100.0.5\n");
    place_enter(&s->machine, NODE);
    service_put(s, "ClusterIP", "", "");
    endpoints_put(s, "a");
    fixture_settle(s);
    assert_connects(s, NODE, "10.100.0.5", OUTSIDER);
    assert_connects(s, NODE, "fd96::5", OUTSIDER);
    assert_connects(s, POD_B, "10.100.0.5", OUTSIDER);
    assert_connects(s, POD_B, "fd96::5", OUTSIDER);
    assert_connects(s, OUTSIDER, "10.244.1.1", NODE); /* from 10.100.0.5 */
    assert_int_equal(reach(s, NODE, "10.96.0.9", 80, NULL), 'a');
}

static void assert_routed(struct fixture *s, bool routed)
{
    static const char *const ips[] = {"10.96.0.9", "fd96::9"};
    for (unsigned i = 0; i < 2; i++)
        if (routed)
            assert_int_equal(reach(s, NODE, ips[i], 80, NULL), 'a');
        else
            assert_int_equal(client_open(&s->machine, NODE, SOCK_STREAM, ips[i], 80), -ENETUNREACH);
}

static void a_node_without_a_default_route_reaches_services(void **state)
{
    FIXTURE(state);
    device_make();
    fixture_settle(s);
    assert_routed(s, false);
    for (int restart = 0; restart < 2; restart++) {
        service_put(s, "ClusterIP", "", "");
        endpoints_put(s, "a");
        fixture_settle(s);
        assert_routed(s, true);
        if (restart) {
            services_stop(s);
            assert_routed(s, true);
            services_start(s); /* The Service has gone meanwhile. */
        } else {
            view_put_object(s->view, "services", "shop", "web", NULL);
        }
        fixture_settle(s);
        assert_routed(s, false);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_client_reaches_every_endpoint),
        TEST(ports_without_endpoints_refuse_at_once),
        TEST(a_local_policy_keeps_the_clients_address),
        TEST(affinity_holds_until_the_endpoint_goes),
        TEST(udp_clients_leave_an_endpoint_that_goes),
        TEST(load_balancers_admit_their_source_ranges),
        TEST(health_checks_tell_whether_endpoints_are_here),
        TEST(health_checks_get_one_response_whatever_they_send),
        TEST(a_health_check_port_in_use_is_tried_again),
        TEST(rules_return_after_another_program_removed_them),
        TEST(a_removed_node_leaves_no_rules),
        TEST(pods_are_served_by_their_own_node),
        TEST(pods_reach_node_ports_of_a_neighbour),
        TEST(a_nodes_address_leads_to_masters_on_loopback),
        TEST(no_connection_is_lost_while_rules_change_and_the_agent_restarts),
        TEST(a_number_that_has_just_gone_leads_to_the_first_endpoint),
        TEST(affinity_outlives_a_restart_of_the_agent),
        TEST(other_addresses_of_the_service_range_are_left_alone),
        TEST(a_node_without_a_default_route_reaches_services),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
