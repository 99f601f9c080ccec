/* Proxies requests to a port of a pod. Errors are API Status objects, because the masters pass responses on
 * unchanged. */
#include "node/server/server_internal.h"

#include "base/mem.h"
#include "net/http_forward/http_forward.h"

#include <stdlib.h>

static void proxy_unavailable(struct http_exchange *x, const char *why)
{
    mem_auto char *text = mem_printf("error trying to reach service: %s", why);
    mem_auto char *json = http_failure_body(503, "ServiceUnavailable", text);
    http_reply(x, 503, "application/json", NULL, json, strlen(json));
}

static void proxy_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                          const struct error *err)
{
    (void)ctx, (void)status, (void)text;
    proxy_unavailable(x,
                      err->code ? err->text : "it switched protocols without an upgrade request");
}

static void proxy_ended(void *ctx)
{
    (void)ctx;
}

/* Returns the rest of the request target after /proxy/SCHEME/NS/POD/PORT, with the client's encoding intact. */
static const char *proxy_target(const struct http_exchange *x)
{
    struct str all = http_target(x), part;
    const char *from = all.p;
    for (unsigned i = 0; i < 6 && str_split(&all, '/', &part); i++) from = part.p + part.n;
    return from;
}

/* Appends the pod's "IP:PORT". `part` holds the path segments NS, POD and PORT. */
static int proxy_address(struct node_server *s, const struct str part[3], struct buf *out,
                         struct error *err)
{
    char ip[64];
    uint64_t port;
    if (!str_to_u64(part[2], &port) || port < 1 || port > 65535)
        return error_set(err, E_INVALID, "the port is not a number");
    int rc = s->source.pod_address(s->source.ctx, part[0], part[1], ip, err);
    if (rc) return rc;
    bool six = strchr(ip, ':') != NULL;
    buf_printf(out, "%s%s%s:%u", six ? "[" : "", ip, six ? "]" : "", (unsigned)port);
    return 0;
}

void serve_pod_proxy(struct node_server *s, struct http_exchange *x, const struct server_path *path)
{
    struct error err = {0};
    buf_auto struct buf address = BUF_INIT;
    if (proxy_address(s, path->part + 2, &address, &err)) {
        proxy_unavailable(x, err.text);
        return;
    }
    struct str target = http_target(x);
    const char *from = proxy_target(x);
    mem_auto char *rest = mem_strndup(from, (size_t)(target.p + target.n - from));
    struct http_forward_options options = {
        .loop = s->options.loop,
        .address = address.data,
        .tls = str_is(path->part[1], "https") ? s->pod_tls : NULL,
        .target = *rest == '/' ? rest : "/",
        .idle_ms = SERVER_IDLE_MS,
        .refused = proxy_refused,
        .ended = proxy_ended,
    };
    http_forward(x, &options);
}

/* --- raw byte streams --- */

static void connect_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                            const struct error *err)
{
    (void)ctx, (void)status, (void)text;
    server_refuse(x, 503, "%s", err->text);
}

void serve_pod_connect(struct node_server *s, struct http_exchange *x,
                       const struct server_path *path)
{
    struct error err = {0};
    struct str to;
    buf_auto struct buf address = BUF_INIT;
    if (!server_client_is_master(s, x)) {
        server_refuse(x, 403, "only masters may do this");
    } else if (!http_wants_upgrade(x, &to)) {
        server_refuse(x, 400, "Upgrade request required");
    } else if (proxy_address(s, path->part + 1, &address, &err)) {
        /* 404 is avoided, because it is how older versions respond to this path. */
        server_refuse(x, 503, "%s", err.text);
    } else {
        struct http_forward_options options = {
            .loop = s->options.loop,
            .address = address.data,
            .idle_ms = SERVER_IDLE_MS,
            .refused = connect_refused,
            .ended = proxy_ended,
        };
        http_forward_bytes(x, &options);
    }
}
