/* Pods that speak TLS behind a Service, and the node through which masters reach them. */
#pragma once

#include "api/connect/fake_node.h"

#include "net/http_forward/http_forward.h"

struct pod {
    struct http_server *server;
    char name[8], address[32];
    unsigned requests;
};

static struct {
    struct pod pods[2]; /* "a" and "b" */
    struct tls_config *pod_tls;
    uv_loop_t *loop;
} fixture;

/* The certificate of the pods is of the CA in fixture_dir, and has this name. Clients need one of `clients_ca`, or
 * none if that is NULL. */
static inline void fixture_load_tls(const char *name, const char *clients_ca)
{
    const char *const names[] = {name, NULL};
    struct pki_request request = {.common_name = "pod", .names = names, .days = 1};
    assert_int_equal(pki_issue(fixture_file("ca.crt"), fixture_file("ca.key"), &request,
                               fixture_file("server.crt"), fixture_file("server.key"), NULL),
                     0);
    assert_int_equal(tls_config_load(&fixture.pod_tls, fixture_file("server.crt"),
                                     fixture_file("server.key"),
                                     clients_ca ? fixture_file(clients_ca) : NULL,
                                     clients_ca ? TLS_PEER_REQUIRED : TLS_PEER_NONE, NULL),
                     0);
}

static inline void pod_stop(struct pod *p)
{
    if (p->server) http_server_stop(p->server, NULL, NULL);
    p->server = NULL;
}

static inline void fixture_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                                   const struct error *err)
{
    (void)ctx, (void)status, (void)text;
    http_reply(x, 503, "text/plain", NULL, err->text, strlen(err->text));
}

static inline void fixture_ended(void *ctx)
{
    (void)ctx;
}

/* /connect/default/POD/8443 */
static inline void fixture_node_answer(struct http_exchange *x)
{
    struct str rest = http_path(x), part;
    struct pod *p = NULL;
    for (int i = 0; i < 4; i++) str_split(&rest, '/', &part);
    for (size_t i = 0; i < 2; i++)
        if (str_is(part, fixture.pods[i].name)) p = &fixture.pods[i];
    if (node.status != 200 || !p) {
        http_reply(x, p ? node.status : 503, "text/plain", NULL, "no such pod", 11);
        return;
    }
    struct http_forward_options options = {.loop = fixture.loop,
                                           .address = p->address,
                                           .refused = fixture_refused,
                                           .ended = fixture_ended};
    http_forward_bytes(x, &options);
}

/* `handle` gets the pod as its ctx. */
static inline void fixture_start(struct local_cluster *c,
                                 void (*handle)(void *ctx, struct http_exchange *x))
{
    node.answer = fixture_node_answer;
    fixture.loop = &c->loop;
    make_node(c);
    for (size_t i = 0; i < 2; i++) {
        struct pod *p = &fixture.pods[i];
        struct http_server_options options = {.loop = &c->loop,
                                              .address = "127.0.0.1:0",
                                              .tls = fixture.pod_tls,
                                              .handle = handle,
                                              .ctx = p};
        snprintf(p->name, sizeof p->name, "%c", (char)('a' + i));
        assert_int_equal(http_server_start(&p->server, &options, NULL), 0);
        snprintf(p->address, sizeof p->address, "%s", http_server_address(p->server));
        make_pod(c, p->name, "");
    }
}

static inline void fixture_stop(void)
{
    for (size_t i = 0; i < 2; i++) pod_stop(&fixture.pods[i]);
}

#define POD_ADDRESS(ip, name)                                                                      \
    "{\"ip\":\"" ip "\",\"targetRef\":{\"kind\":\"Pod\",\"name\":\"" name "\"}}"
#define SUBSET(addresses, port)                                                                    \
    "{\"addresses\":[" addresses "],\"ports\":[{\"name\":\"tls\",\"port\":" port "}]}"
#define ONE_POD  SUBSET(POD_ADDRESS("10.1.0.5", "a"), "8443")
#define TWO_PODS SUBSET(POD_ADDRESS("10.1.0.5", "a") "," POD_ADDRESS("10.1.0.6", "b"), "8443")

/* The Service "web" in the namespace "default", with these subsets of Endpoints. */
static inline void make_service(struct local_cluster *c, const char *subsets)
{
    mem_auto char *body = mem_printf("{\"metadata\":{\"name\":\"web\"},\"subsets\":[%s]}", subsets);
    request(
        c, "POST", "/api/v1/namespaces/default/services",
        "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"clusterIP\":\"None\",\"ports\":[{\"name\":"
        "\"tls\",\"port\":443,\"targetPort\":8443}]}}");
    assert_int_equal(last_response->status, 201);
    request(c, "POST", "/api/v1/namespaces/default/endpoints", body);
    assert_int_equal(last_response->status, 201);
}
