/* A node's server for tests of what masters ask nodes for: each test says how it answers. */
#pragma once

#include "api/local_http.h"

#include "net/fixture.h"
#include "net/http_server/http_server.h"
#include "net/tls/pki.h"

#include <unistd.h>

struct fake_node {
    struct http_server *server;
    struct tls_config *tls, *client_tls;
    char target[2048]; /* of the last request */
    char headers[4096];
    struct buf body;
    unsigned requests;
    void (*answer)(struct http_exchange *x);
    int status; /* of the answers, and their header lines */
    const char *more;
};

static struct fake_node node;

static inline void node_handle(void *ctx, struct http_exchange *x)
{
    (void)ctx;
    struct str target = http_target(x), name, value, body = http_body(x);
    int at = 0;
    node.requests++;
    snprintf(node.target, sizeof node.target, "%.*s", (int)target.n, target.p);
    for (unsigned i = 0; http_header_at(x, i, &name, &value); i++)
        at += snprintf(node.headers + at, sizeof node.headers - (size_t)at, "%.*s: %.*s\n",
                       (int)name.n, name.p, (int)value.n, value.p);
    buf_clear(&node.body);
    buf_append(&node.body, body.p, body.n);
    node.answer(x);
}

static inline void make_tls(void)
{
    static const char *const names[] = {"127.0.0.1", NULL};
    struct pki_request request = {.common_name = "n1", .names = names, .days = 1};
    struct error err = {0};
    char dir[] = "/tmp/logship-log-XXXXXX", cert[64], key[64];
    assert_non_null(mkdtemp(dir));
    snprintf(cert, sizeof cert, "%s/cert", dir);
    snprintf(key, sizeof key, "%s/key", dir);
    assert_int_equal(pki_self_sign(&request, cert, key, &err), 0);
    assert_int_equal(tls_config_load(&node.tls, cert, key, NULL, TLS_PEER_NONE, &err), 0);
    assert_int_equal(tls_config_load(&node.client_tls, cert, key, NULL, TLS_PEER_NONE, &err), 0);
    unlink(cert);
    unlink(key);
    rmdir(dir);
}

static inline int node_setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    node = (struct fake_node){.status = 200};
    make_tls();
    struct http_server_options options = {
        .loop = &c->loop, .address = "127.0.0.1:0", .tls = node.tls, .handle = node_handle};
    if (http_server_start(&node.server, &options, NULL)) return -1;
    c->node_tls = node.client_tls;
    return local_cluster_listen(c, "127.0.0.1:0");
}

static inline int node_teardown(void **state)
{
    http_server_stop(node.server, NULL, NULL);
    local_teardown(state);
    tls_config_free(node.tls);
    tls_config_free(node.client_tls);
    buf_free(&node.body);
    return 0;
}

static inline const char *node_port(void)
{
    return strrchr(http_server_address(node.server), ':') + 1;
}

static inline void make_node(struct local_cluster *c)
{
    mem_auto char *body = mem_printf(
        "{\"metadata\":{\"name\":\"n1\"},\"status\":{\"addresses\":[{\"type\":\"InternalIP\","
        "\"address\":\"127.0.0.1\"}],\"daemonEndpoints\":{\"kubeletEndpoint\":{\"Port\":%s}}}}",
        node_port());
    request(c, "POST", "/api/v1/nodes", body);
    assert_int_equal(last_response->status, 201);
}

/* From now on the node's server cannot be reached. The socket returned keeps its port. */
static inline int lose_node(struct local_cluster *c)
{
    char address[32];
    int fd = socket_deaf(address);
    mem_auto char *patch =
        mem_printf("{\"status\":{\"daemonEndpoints\":{\"kubeletEndpoint\":{\"Port\":%s}}}}",
                   strrchr(address, ':') + 1);
    request_patch(c, "merge-patch", "/api/v1/nodes/n1/status", patch);
    assert_int_equal(last_response->status, 200);
    return fd;
}

/* more: further containers, as ",{...}" */
static inline void make_pod(struct local_cluster *c, const char *name, const char *more)
{
    mem_auto char *body =
        mem_printf("{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"nodeName\":\"n1\","
                   "\"containers\":[{\"name\":\"c\",\"image\":\"i:1\"}%s]}}",
                   name, more);
    request(c, "POST", PODS, body);
    assert_int_equal(last_response->status, 201);
}

static inline void set_status(struct local_cluster *c, const char *pod, const char *status)
{
    mem_auto char *path = mem_printf(PODS "/%s/status", pod);
    mem_auto char *body = mem_printf("{\"status\":%s}", status);
    request_patch(c, "merge-patch", path, body);
    assert_int_equal(last_response->status, 200);
}

#define NODE_TEST(name) cmocka_unit_test_setup_teardown(name, node_setup, node_teardown)
