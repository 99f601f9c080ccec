/* Tunnels from a master, through the leader's gateway, to a node's real link and an HTTP server. */
#include "master/nodes/gateway_fixture.h"

#include "actors/system/gate_status.h"
#include "api/connect/node_dial.h"
#include "net/conn/conn.h"
#include "net/http_server/http_server.h"
#include "net/http_server/http_tunnel.h"
#include "net/tls/tls_fingerprint.h"
#include "node/link/master_link.h"
#include "node/link/node_doc.h"

static struct {
    struct door *door;
    const char *addresses[2];
    struct masters masters;
    struct master_link link;
    struct node_info info;
    struct buf body, status;
    /* The node's server, and the server that is found at the address that the node reports. */
    struct http_server *own, *namesake;
    struct tls_config *own_tls, *master_tls;
    unsigned tunnels;
    bool reads_refusal;
    struct buf refusal;
    bool dialed;
    char reached[65]; /* The fingerprint of the server that the master has reached. */
    struct error err;
} t;

static void on_hello(struct master_link *l, struct node_message *m)
{
    (void)l;
    m->body = buf_str(&t.body);
    m->status = buf_str(&t.status);
}

static void on_message(struct master_link *l, const struct node_message *m)
{
    (void)l, (void)m;
}

static void on_beat(struct master_link *l, struct node_message *m)
{
    (void)l, (void)m;
}

static void on_refusal(struct conn *c, const char *bytes, size_t n)
{
    buf_append(&t.refusal, bytes, n);
    conn_discard(c);
}

static void on_refusal_closed(struct conn *c, const struct error *reason)
{
    (void)c;
    fail_msg("%s", reason->text);
}

static void on_tunnel(struct master_link *l, struct conn *c)
{
    static const struct conn_events events = {.data = on_refusal, .closed = on_refusal_closed};
    (void)l;
    t.tunnels++;
    if (t.reads_refusal)
        conn_set_owner(c, &events, NULL);
    else
        http_server_accept_tunnel(t.own, c);
}

static void put_status(struct gate *g, struct gate_status *out)
{
    (void)g;
    *out = (struct gate_status){.leader = "m1",
                                .members = {{.name = "m1", .node_port = t.door->address}},
                                .member_count = 1};
}

static struct tls_config *issue(const char *name, const char *group, enum tls_verify verify)
{
    const char *dir = t.door->dir;
    mem_auto char *ca = mem_printf("%s/ca.crt", dir), *ca_key = mem_printf("%s/ca.key", dir),
                  *cert = mem_printf("%s/%s.crt", dir, name),
                  *key = mem_printf("%s/%s.key", dir, name);
    struct pki_request request = {
        .common_name = name, .organizations = (const char *const[]){group, NULL}, .days = 1};
    struct tls_config *tls = NULL;
    assert_int_equal(pki_issue(ca, ca_key, &request, cert, key, NULL), 0);
    assert_int_equal(tls_config_load(&tls, cert, key, ca, verify, NULL), 0);
    return tls;
}

static struct http_server *server_start(struct tls_config *tls)
{
    struct http_server *server = NULL;
    struct http_server_options options = {
        .loop = &t.door->loop, .address = "127.0.0.1:0", .tls = tls};
    assert_int_equal(http_server_start(&server, &options, NULL), 0);
    return server;
}

static unsigned port_of(const struct http_server *server)
{
    return (unsigned)strtoul(strrchr(http_server_address(server), ':') + 1, NULL, 10);
}

static int tunnel_setup(void **state)
{
    static const struct master_link_events events = {.hello = on_hello,
                                                     .welcome = on_message,
                                                     .beat = on_beat,
                                                     .message = on_message,
                                                     .tunnel = on_tunnel};
    door_open(state);
    memset(&t, 0, sizeof t);
    struct door *d = t.door = *state;
    gate.status = put_status;
    t.own_tls = issue("n1", "system:nodes", TLS_PEER_NONE);
    t.master_tls = issue("m2", "system:masters", TLS_PEER_NONE);
    t.own = server_start(t.own_tls);
    t.namesake = server_start(t.master_tls);
    t.info = (struct node_info){.name = "n1",
                                .address = "127.0.0.1",
                                .port = port_of(t.namesake),
                                .cpu = "1",
                                .memory = "1Gi",
                                .storage = "1Gi",
                                .runtime = "containerd://2",
                                .architecture = "amd64"};
    tls_config_fingerprint(t.own_tls, t.info.fingerprint);
    node_put_body(&t.info, &t.body);
    node_put_status(&t.info, &t.status);
    mem_auto char *ca = mem_printf("%s/ca.crt", d->dir);
    t.addresses[0] = d->address;
    struct masters_access access = {.addresses = t.addresses, .token = "first", .ca_file = ca};
    assert_int_equal(masters_init(&t.masters, &d->loop, &access, NULL), 0);
    master_link_start(&t.link, &t.masters, "n1", &events);
    UNTIL(d, t.link.welcomed);
    return 0;
}

static int tunnel_teardown(void **state)
{
    master_link_stop(&t.link);
    http_server_stop(t.own, NULL, NULL);
    http_server_stop(t.namesake, NULL, NULL);
    door_close(state);
    masters_free(&t.masters);
    tls_config_free(t.own_tls);
    tls_config_free(t.master_tls);
    buf_free(&t.body);
    buf_free(&t.status);
    buf_free(&t.refusal);
    return 0;
}

static void on_dialed(void *arg, struct conn *c, const struct error *err)
{
    (void)arg;
    t.dialed = true;
    t.err = *err;
    if (c) conn_peer_fingerprint(c, t.reached);
    conn_discard(c);
}

/* Dials the node as its Node object describes it, or at `port` if that is not 0. */
static void dial(struct tls_config *tls, unsigned port)
{
    struct door *d = t.door;
    const struct service_dialer_options options = {&d->loop, &d->home, &gate, tls};
    struct node_place place;
    assert_int_equal(node_place_find(fixture_get(d->s, kind_node, "n1"), &place, NULL), 0);
    if (port) snprintf(place.address, sizeof place.address, "127.0.0.1:%u", port);
    node_dial(&options, &place, 60000, on_dialed, NULL);
}

static void another_server_at_the_address_of_the_node_is_not_taken_for_it(void **state)
{
    struct door *d = *state;
    dial(t.master_tls, 0);
    UNTIL(d, t.dialed);
    assert_string_equal(t.err.text, "");
    assert_string_equal(t.reached, t.info.fingerprint);
    assert_int_equal(t.tunnels, 1);
}

static void the_api_is_not_taken_for_a_node_that_has_the_name_in_its_certificate(void **state)
{
    struct door *d = *state;
    struct tls_config *tls = issue("n1", "servers", TLS_PEER_REQUESTED);
    struct http_server *api = server_start(tls);
    struct node_place place = {.client = {.node = "n1", .is_kubelet = true}};
    snprintf(place.address, sizeof place.address, "%s", http_server_address(api));
    node_dial(&(struct service_dialer_options){&d->loop, &d->home, &gate, t.master_tls}, &place,
              60000, on_dialed, NULL);
    UNTIL(d, t.dialed);
    assert_non_null(strstr(t.err.text, NODE_CLIENT_OTHER_SERVER));
    http_server_stop(api, NULL, NULL);
    tls_config_free(tls);
}

static void an_open_port_works_without_the_link(void **state)
{
    struct door *d = *state;
    master_link_stop(&t.link);
    UNTIL(d, remotes_connected(d->remotes) == 0);
    dial(t.master_tls, port_of(t.own));
    UNTIL(d, t.dialed);
    assert_string_equal(t.reached, t.info.fingerprint);
}

static void a_ticket_is_good_only_for_its_node_and_follows_it_to_a_new_link(void **state)
{
    struct door *d = *state;
    t.link.name = "n2";
    t.reads_refusal = true;
    dial(t.master_tls, 0);
    UNTIL(d, t.refusal.len);
    assert_non_null(memmem(t.refusal.data, t.refusal.len, "no master is waiting", 20));
    assert_false(t.dialed);
    t.link.name = "n1";
    t.reads_refusal = false;
    master_link_leave(&t.link, 1);
    UNTIL(d, t.dialed);
    assert_string_equal(t.reached, t.info.fingerprint);
    assert_int_equal(t.tunnels, 2);
}

static void a_node_cannot_request_a_tunnel(void **state)
{
    struct door *d = *state;
    dial(t.own_tls, 0);
    UNTIL(d, t.dialed);
    assert_non_null(strstr(t.err.text, "only a master may request a tunnel"));
    assert_int_equal(t.tunnels, 0);
}

static void the_error_explains_both_routes(void **state)
{
    struct door *d = *state;
    master_link_stop(&t.link);
    UNTIL(d, remotes_connected(d->remotes) == 0);
    dial(t.master_tls, 0);
    UNTIL(d, t.dialed);
    assert_non_null(strstr(t.err.text, "does not have the node's certificate"));
    assert_non_null(strstr(t.err.text, "is not connected to the masters: start the agent"));
}

int main(void)
{
    trace_level = TRACE_ERROR;
#define STORY(name) cmocka_unit_test_setup_teardown(name, tunnel_setup, tunnel_teardown)
    const struct CMUnitTest tests[] = {
        STORY(another_server_at_the_address_of_the_node_is_not_taken_for_it),
        STORY(the_api_is_not_taken_for_a_node_that_has_the_name_in_its_certificate),
        STORY(an_open_port_works_without_the_link),
        STORY(a_ticket_is_good_only_for_its_node_and_follows_it_to_a_new_link),
        STORY(a_node_cannot_request_a_tunnel),
        STORY(the_error_explains_both_routes),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    jwt_key_free(account_key);
    return failed;
}
