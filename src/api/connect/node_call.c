#include "api/connect/node_call.h"

#include "api/connect/node_dial.h"
#include "api/connect/proxy_place.h"
#include "api/connect/stream_translator.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "net/conn/conn.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"
#include "proto/node/kubelet.h"

#include <assert.h>
#include <pthread.h>
#include <strings.h>

enum {
    NODE_CALL_IDLE_MS = 4 * 3600 * 1000, /* Kubelets use the same idle timeout. */
    NODE_CALL_DIAL_MS = 10 * 1000,
};

static void call_free(void *state)
{
    struct node_call *c = state;
    buf_free(&c->target);
    mem_free(c->headers), mem_free(c->base), mem_free(c->host), mem_free(c->peer);
    mem_free(c->port_name);
    buf_free(&c->links.held);
    stream_translator_free(c->translator);
    mem_free(c);
}

struct node_call *node_call_new(struct request *r, enum node_call_kind kind)
{
    if (!r->api->options.node_tls) {
        reply_error(r, 400, NULL, "%s not served here",
                    kind == NODE_CALL_LOG ? "logs are" : "connections to pods and nodes are");
        return NULL;
    }
    struct node_call *c = mem_new(struct node_call);
    c->kind = kind;
    r->state = c;
    r->state_free = call_free;
    return c;
}

/* --- responses --- */

static void put_proxy_headers(const struct node_call *c, struct str lines, struct buf *out)
{
    struct str name, value;
    bool cached = http_headers_find(lines, "Cache-Control").p != NULL;
    while (http_header_next(&lines, &name, &value)) {
        bool redirect = name.n == strlen("location") && !strncasecmp(name.p, "location", name.n);
        buf_append(out, name.p, name.n);
        buf_puts(out, ": ");
        if (redirect)
            proxy_put_location(c, value, out);
        else
            buf_append(out, value.p, value.n);
        buf_puts(out, "\r\n");
    }
    if (!cached) buf_puts(out, "Cache-Control: no-cache, private\r\n");
}

/* Links to the proxied server are prefixed with the proxy's path, in the same way as redirects. */
static void call_put_link(void *ctx, struct str link, struct buf *out)
{
    proxy_put_location(ctx, link, out);
}

static void call_change_page(void *ctx, struct str bytes, struct buf *out)
{
    struct node_call *c = ((struct request *)ctx)->state;
    html_links_pass(&c->links, bytes, out);
}

static bool response_is_page(struct str headers)
{
    struct str type = http_headers_find(headers, "Content-Type");
    return type.n >= strlen("text/html") && !strncasecmp(type.p, "text/html", 9) &&
           !http_headers_find(headers, "Content-Encoding").p;
}

static enum http_forward_action call_on_response(void *ctx, int status, struct buf *headers)
{
    struct request *r = ctx;
    struct node_call *c = r->state;
    /* A stream needs the node to switch protocols, so any ordinary response is a failure. */
    if (c->kind == NODE_CALL_STREAM) return FORWARD_REFUSE;
    if (c->kind == NODE_CALL_LOG && status != 200) return FORWARD_REFUSE;
    buf_auto struct buf before = *headers;
    *headers = BUF_INIT;
    struct str lines = {before.data, before.len};
    if (c->kind == NODE_CALL_LOG) {
        buf_puts(headers, "Content-Type: text/plain\r\n");
        return FORWARD_PASS;
    }
    put_proxy_headers(c, lines, headers);
    if (!response_is_page(lines)) return FORWARD_PASS;
    c->links.put_link = call_put_link;
    c->links.ctx = c;
    return FORWARD_CHANGE;
}

/* The response has no Retry-After header, because a client library that honors it would repeat a request that the
 * service may already have carried out. */
static void reply_no_service(struct request *r, const struct error *err)
{
    mem_auto char *message = mem_printf("error trying to reach service: %s", err->text);
    reply_status(r, &(struct status){.code = 503, .message = message});
}

/* Replies when the node cannot be reached or its response was cut off immediately. */
static void reply_unreachable(struct request *r, const struct error *err)
{
    const struct node_call *c = r->state;
    if (c->kind == NODE_CALL_PROXY)
        reply_no_service(r, err);
    else
        reply_error(r, 500, NULL, "%s: %s",
                    c->kind == NODE_CALL_LOG ? "the node's log cannot be read"
                                             : "error dialing backend",
                    err->text);
}

static void call_on_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                            const struct error *err)
{
    struct request *r = ctx;
    request_return_exchange(r, x);
    if (err->code) {
        reply_unreachable(r, err);
        return;
    }
    while (text.n && text.p[text.n - 1] == '\n') text.n--;
    if (!text.n) text = STR("the node refused the request without a reason");
    bool telling = status == 400 || status == 403 || status == 404;
    reply_error(r, telling ? status : 500, NULL, "%.*s", STR_ARGS(text));
}

static void call_on_ended(void *ctx)
{
    request_unref(ctx);
}

/* --- requests --- */

/* `conn` is an open connection to `address`, or NULL to open one. */
static void call_forward(struct request *r, const char *address, struct tls_config *tls,
                         struct conn *conn, const char *target)
{
    struct node_call *c = r->state;
    struct str accept = http_header(r->x, "Accept");
    bool browser = accept.n && memmem(accept.p, accept.n, "text/html", 9);
    static const char *const encoding[] = {"accept-encoding", NULL};
    static const char *const handshake[] = {"sec-websocket-", "x-stream-protocol-version", NULL};
    struct http_forward_options options = {
        .loop = r->api->options.loop,
        .address = address,
        .conn = conn,
        .tls = tls,
        .target = target,
        .headers = c->headers,
        /* Links in a compressed page cannot be rewritten. */
        .without = browser ? encoding : NULL,
        .tell_client = c->kind == NODE_CALL_PROXY,
        .idle_ms = NODE_CALL_IDLE_MS,
        .ctx = request_ref(r), /* call_on_ended releases this reference. */
        .response = call_on_response,
        .change = call_change_page,
        .refused = call_on_refused,
        .ended = call_on_ended,
        .translation = c->translation,
    };
    if (c->translation) options.without = handshake;
    http_forward(request_lend_exchange(r), &options);
}

/* The TLS configuration for direct connections to pods, which must not see the master's client certificate. As in
 * Kubernetes, a pod's certificate is not verified. */
static struct tls_config *pod_tls;

static void pod_tls_make(void)
{
    int rc = tls_config_from_texts(&pod_tls, &(struct tls_client_texts){.insecure = true}, NULL);
    assert(rc == 0); /* There is no text to parse. */
}

/* A kubelet does not proxy requests to its pods, so the master connects to the pod's own address. */
static void call_pod_directly(struct request *r)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const struct node_call *c = r->state;
    if (!c->peer_is_allowed) {
        /* Kubernetes uses the same message. */
        reply_error(r, 400, NULL, "address not allowed");
        return;
    }
    if (c->is_https) pthread_once(&once, pod_tls_make);
    call_forward(r, c->peer, c->is_https ? pod_tls : NULL, NULL, c->target.data + c->prefix_length);
}

static void call_on_dialed(void *arg, struct conn *conn, const struct error *err)
{
    struct request *r = arg;
    const struct node_call *c = r->state;
    if (!r->x)
        conn_discard(conn);
    else if (!conn)
        reply_unreachable(r, err);
    else
        call_forward(r, conn_address(conn), NULL, conn,
                     c->target.data + (c->to_kubelet ? c->prefix_length : 0));
    request_unref(r);
}

static void call_with_node(struct request *r, struct fetch *f)
{
    const struct api_options *o = &r->api->options;
    const struct service_dialer_options way = {o->loop, o->home, o->gate, o->node_tls};
    struct node_call *c = r->state;
    struct node_place node;
    struct error err = {0};
    c->to_kubelet = f->count && node_runs_kubelet(f->objects[0]);
    if (c->to_kubelet && c->to_pod)
        call_pod_directly(r);
    else if (!f->count || node_place_find(f->objects[0], &node, &err))
        reply_error(r, 500, NULL, "%s", f->count ? err.text : "the pod's node is not registered");
    else
        node_dial(&way, &node, NODE_CALL_DIAL_MS, call_on_dialed, request_ref(r));
}

void node_call_start(struct request *r, struct str node)
{
    fetch_start(r, kind_node, (struct str){0}, node, FRESH_ANY, call_with_node);
}
