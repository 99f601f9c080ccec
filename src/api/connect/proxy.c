/* Serves the proxy subresource of pods, services and nodes. Requests go through the server of the node on which the pod
 * runs, so masters need no route to the pod network. Only pods that run under a kubelet are contacted directly. */
#include "api/connect/connect_review.h"
#include "api/connect/handlers.h"
#include "api/connect/node_call.h"
#include "api/connect/proxy_place.h"
#include "api/connect/stream.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"
#include "proto/node/kubelet.h"
#include "proto/node/program_version.h"
#include "proto/node/reach.h"

#include <sodium.h>

enum { SERVICE_TRIES = 4 }; /* The chosen endpoint's pod may have just been deleted. */

static struct proxy_name proxy_name_of(const struct request *r)
{
    struct proxy_name name;
    return proxy_name_parse(r->route.name, &name) ? name : (struct proxy_name){0};
}

static const char PATH_PLAIN[] = "/:@&=+$,;!*'()";

/* Appends the part of the client's path after "proxy", and the query. */
static void put_rest(struct request *r, struct buf *target)
{
    const char *rest = r->route.connect.p + r->route.connect.n;
    struct str query = http_query(r->x);
    http_put_escaped(str_of(*rest ? rest : "/"), PATH_PLAIN, target);
    if (query.n) buf_printf(target, "?%.*s", STR_ARGS(query));
}

/* Redirects a path that ends in "proxy" to the same path with a trailing slash, which a page's relative links need.
 * Returns whether it sent the redirect. */
static bool proxy_redirects(struct request *r)
{
    struct str method = http_method(r->x), query = http_query(r->x), to;
    bool reads = str_is(method, "GET") || str_is(method, "HEAD");
    if (r->route.connect.p[r->route.connect.n] || !reads || http_wants_upgrade(r->x, &to))
        return false;
    buf_auto struct buf headers = BUF_INIT;
    buf_puts(&headers, "Location: ");
    http_put_escaped(str_of(r->path), PATH_PLAIN, &headers);
    buf_printf(&headers, "/%s%.*s\r\n", query.n ? "?" : "", STR_ARGS(query));
    http_reply(r->x, 301, NULL, headers.data, NULL, 0);
    return true;
}

/* Sets the X-Forwarded-Uri header for the pod, and saves the values that are needed to rewrite its redirects. */
static void proxy_note_client(struct request *r, const struct object *pod, unsigned port)
{
    struct node_call *c = r->state;
    struct str ip = mp_str(status_path(pod->status, "podIP")), host = http_header(r->x, "Host");
    struct str connect = r->route.connect;
    buf_auto struct buf base = BUF_INIT, headers = BUF_INIT;
    bool six = ip.n && memchr(ip.p, ':', ip.n);
    http_put_escaped((struct str){r->path, (size_t)(connect.p + connect.n - r->path)}, PATH_PLAIN,
                     &base);
    buf_puts(&headers, "X-Forwarded-Uri: ");
    http_put_escaped(str_of(r->path), PATH_PLAIN, &headers);
    buf_puts(&headers, "\r\n");
    c->headers = buf_detach(&headers);
    c->base = buf_detach(&base);
    c->host = mem_strndup(host.p ? host.p : "", host.n);
    c->peer = mem_printf("%s%.*s%s:%u", six ? "[" : "", STR_ARGS(ip), six ? "]" : "", port);
}

static void proxy_to_pod(struct request *r, const struct object *pod, unsigned port)
{
    struct node_call *c = r->state;
    bool secure = str_is(proxy_name_of(r).scheme, "https");
    if (!pod->node || !mp_str(status_path(pod->status, "podIP")).n) {
        /* Kubernetes says this if there is no address. */
        reply_error(r, 400, NULL, "address not allowed");
        return;
    }
    if (proxy_redirects(r)) return;
    proxy_note_client(r, pod, port);
    buf_printf(&c->target, "/proxy/%s/%s/%s/%u", secure ? "https" : "http", pod->id->ns,
               pod->id->name, port);
    struct str ip = mp_str(status_path(pod->status, "podIP"));
    mem_auto char *ip_text = mem_strndup(ip.p, ip.n);
    c->prefix_length = c->target.len;
    c->to_pod = true;
    c->is_https = secure;
    c->peer_is_allowed = reach_allows(ip_text);
    put_rest(r, &c->target);
    node_call_start(r, istr_str(pod->node));
}

/* --- pods --- */

static void proxy_with_pod(struct request *r, struct fetch *f)
{
    struct proxy_name name = proxy_name_of(r);
    struct error err = {0};
    unsigned port;
    if (!f->count)
        reply_missing(r, "pods", name.name);
    else if (pod_proxy_port(f->objects[0], &name, &port, &err))
        reply_error(r, 400, NULL, "%s", err.text);
    else
        proxy_to_pod(r, f->objects[0], port);
}

/* --- services --- */

static void service_with_endpoints(struct request *r, struct fetch *f);

static void service_find_endpoints(struct request *r)
{
    fetch_start(r, kind_endpoints, r->route.ns, proxy_name_of(r).name, FRESH_LINEARIZABLE,
                service_with_endpoints);
}

/* As in Kubernetes, the response has no Retry-After header, for which client libraries would wait ten times. */
static void proxy_reply_unavailable(struct request *r, const char *message)
{
    reply_status(r, &(struct status){.code = 503, .message = message});
}

static void service_reply_no_endpoints(struct request *r, const char *name)
{
    mem_auto char *message = mem_printf("no endpoints available for service \"%s\"", name);
    proxy_reply_unavailable(r, message);
}

static void service_with_pod(struct request *r, struct fetch *f)
{
    struct node_call *c = r->state;
    if (f->count)
        proxy_to_pod(r, f->objects[0], c->port);
    else if (++c->tries < SERVICE_TRIES)
        service_find_endpoints(r);
    else
        service_reply_no_endpoints(r, f->name);
}

static void service_with_endpoints(struct request *r, struct fetch *f)
{
    struct node_call *c = r->state;
    struct str name = proxy_name_of(r).name;
    struct endpoint found;
    struct error err = {0};
    if (!f->count) {
        reply_missing(r, "endpoints", name);
        return;
    }
    if (endpoints_choose(f->objects[0], str_of(c->port_name), randombytes_random(), &found, &err)) {
        proxy_reply_unavailable(r, err.text);
        return;
    }
    if (!found.pod.n) {
        service_reply_no_endpoints(r, f->name);
        return;
    }
    c->port = found.port;
    /* The pod is always looked up in the service's namespace, because an Endpoints object is only as trustworthy as its
     * author. */
    fetch_start(r, kind_pod, r->route.ns, found.pod, FRESH_ANY, service_with_pod);
}

static void proxy_with_service(struct request *r, struct fetch *f)
{
    struct node_call *c = r->state;
    struct proxy_name name = proxy_name_of(r);
    struct error err = {0};
    uint64_t number;
    if (!f->count) {
        reply_missing(r, "services", name.name);
        return;
    }
    if (str_to_u64(name.port, &number) &&
        service_port_name(f->objects[0], name.port, &name.port, &err)) {
        proxy_reply_unavailable(r, err.text);
        return;
    }
    c->port_name = mem_strndup(name.port.n ? name.port.p : "", name.port.n);
    service_find_endpoints(r);
}

/* --- nodes --- */

/* Proxies to the node's own endpoints, which Logship's node agent serves under /pages. The agent sees only the master's
 * certificate, so the absence of that prefix tells it that an administrator asks about its process. */
static void proxy_with_node(struct request *r, struct fetch *f)
{
    struct node_call *c = r->state;
    struct proxy_name name = proxy_name_of(r);
    buf_auto struct buf address = BUF_INIT;
    struct error err = {0};
    if (!f->count) {
        reply_missing(r, "nodes", name.name);
        return;
    }
    if (node_server_address(f->objects[0], &address, &err)) {
        proxy_reply_unavailable(r, err.text);
        return;
    }
    const char *port = strrchr(address.data, ':') + 1;
    if (name.port.n && !str_is(name.port, port)) {
        reply_error(r, 400, NULL, "only port %s of node %s can be reached through the API", port,
                    f->name);
        return;
    }
    if (proxy_redirects(r)) return;
    proxy_note_client(r, f->objects[0], 0);
    if (!r->masters || r->impersonates ||
        !str_starts(str_of(r->route.connect.p + r->route.connect.n), PROCESS_PATH))
        buf_puts(&c->target, "/pages");
    c->prefix_length = c->target.len;
    put_rest(r, &c->target);
    node_call_start(r, name.name);
}

/* --- entry points --- */

static bool proxy_method_is_known(struct str method)
{
    static const char *const known[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"};
    for (size_t i = 0; i < COUNT_OF(known); i++)
        if (str_is(method, known[i])) return true;
    return false;
}

static void serve_proxy(struct request *r)
{
    const struct kind *kind = r->route.kind;
    struct proxy_name name;
    if (!proxy_method_is_known(http_method(r->x)))
        reply_no_such_method(r);
    else if (!proxy_name_parse(r->route.name, &name))
        reply_error(r, 400, NULL, "invalid %s request \"%.*s\"", kind->singular,
                    STR_ARGS(r->route.name));
    else if (node_call_new(r, NODE_CALL_PROXY))
        fetch_start(r, kind, r->route.ns, name.name, FRESH_LINEARIZABLE,
                    kind == kind_pod    ? proxy_with_pod
                    : kind == kind_node ? proxy_with_node
                                        : proxy_with_service);
}

void serve_connect(struct request *r)
{
    /* A standby master could not record the access, and its permissions may be out of date. */
    if (r->api->options.gate->follows)
        reply_error(r, 503, NULL,
                    "this is a standby master. Use a master of the leading site for %.*s",
                    STR_ARGS(r->route.connect));
    else
        connect_review(r, str_is(r->route.connect, "proxy") ? serve_proxy : serve_stream);
}
