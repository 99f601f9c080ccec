#include "node/network/services/health.h"

#include "base/mem.h"
#include "base/trace.h"
#include "net/http_server/http_server.h"
#include "node/network/services/targets.h"
#include "proto/record/record.h"

enum { RETRY_MS = 1000 };

struct health_port {
    char *key;
    istr ns;
    const char *name; /* The Service's name, which points into `key`. */
    uint16_t port;
    unsigned endpoints;
    struct http_server *server; /* The server, or NULL while another process holds the port. */
};

static void health_answer(void *ctx, struct http_exchange *x)
{
    const struct health_port *p = ctx;
    buf_auto struct buf body = BUF_INIT;
    record_write_json(&body, RECORD(FIELD_MAP("service", FIELD_TEXT("namespace", p->ns),
                                              FIELD_TEXT("name", p->name)),
                                    FIELD_UINT("localEndpoints", p->endpoints),
                                    FIELD_BOOL("serviceProxyHealthy", true)));
    mem_auto char *headers = mem_printf("X-Load-Balancing-Endpoint-Weight: %u\r\n", p->endpoints);
    http_reply(x, p->endpoints ? 200 : 503, "application/json", headers, body.data, body.len);
}

static void port_free(void *port)
{
    struct health_port *p = port;
    mem_free(p->key);
    mem_free(p);
}

static void port_close(struct health *h, struct health_port *p)
{
    map_del(&h->ports, p->key, strlen(p->key));
    if (p->server)
        http_server_stop(p->server, port_free, p);
    else
        port_free(p);
}

static void on_retry(uv_timer_t *timer);

/* Returns false if the port is in use, and schedules a retry. Nodes that share a machine would give the same response,
 * so the first one serves it and another takes over when that node stops. */
static bool port_listen(struct health *h, struct health_port *p, struct error *err)
{
    static const char *const all[] = {"[::]", "0.0.0.0"}; /* "[::]" accepts both IP families. */
    int rc = E_IO;
    for (unsigned i = 0; i < 2 && rc < 0 && rc != E_EXISTS; i++) {
        mem_auto char *address = mem_printf("%s:%u", all[i], p->port);
        struct http_server_options options = {
            .loop = h->loop, .address = address, .handle = health_answer, .ctx = p};
        rc = http_server_start(&p->server, &options, err);
    }
    if (rc >= 0) return true;
    p->server = NULL;
    if (!h->retry) {
        h->retry = mem_new(uv_timer_t);
        h->retry->data = h;
        uv_timer_init(h->loop, h->retry);
    }
    if (!uv_is_active((uv_handle_t *)h->retry)) uv_timer_start(h->retry, on_retry, RETRY_MS, 0);
    return false;
}

static void on_retry(uv_timer_t *timer)
{
    struct health *h = timer->data;
    struct health_port *p;
    for (size_t i = 0; (p = map_next(&h->ports, &i));)
        if (!p->server && port_listen(h, p, NULL))
            trace_info("network", "health checks of %s are answered here now", p->key);
}

static struct health_port *port_open(struct health *h, const struct view_service *s)
{
    struct health_port *p = mem_new(struct health_port);
    struct error err;
    p->key = mem_printf("%s/%s", s->ns, s->name);
    p->ns = s->ns;
    p->name = p->key + strlen(s->ns) + 1;
    p->port = s->spec.health_port;
    map_put(&h->ports, p->key, strlen(p->key), p);
    if (!port_listen(h, p, &err))
        trace_info("network", "health checks of %s are not answered here: %s", p->key, err.text);
    return p;
}

void health_put(struct health *h, const struct view_service *s)
{
    uint16_t port = s->exists && s->spec.external_local ? s->spec.health_port : 0;
    if (!port && !h->ports.count) return;
    mem_auto char *key = mem_printf("%s/%s", s->ns, s->name);
    struct health_port *p = map_get(&h->ports, key, strlen(key));
    if (p && p->port != port) port_close(h, p), p = NULL;
    if (!port) return;
    if (!p) p = port_open(h, s);
    p->endpoints = targets_count_here(h->view, s);
}

static void on_closed(uv_handle_t *timer)
{
    mem_free(timer);
}

void health_close(struct health *h)
{
    struct health_port *p;
    if (h->retry) uv_close((uv_handle_t *)h->retry, on_closed);
    h->retry = NULL;
    for (size_t i = 0; (p = map_next(&h->ports, &i));) port_close(h, p);
    map_free(&h->ports);
}
