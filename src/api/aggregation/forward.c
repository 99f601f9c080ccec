#include "api/aggregation/aggregation.h"

#include "api/aggregation/backend.h"
#include "api/auth/authorize.h"
#include "api/auth/user_info.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "base/printable.h"
#include "kube/aggregation/api_service.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"

enum { SHORT_MS = 60 * 1000, LONG_MS = 4 * 3600 * 1000 };

struct forwarding {
    struct request *request;
    struct backend_lease lease;
};

struct backends *aggregation_backends(struct api *a)
{
    const struct api_options *o = &a->options;
    const struct service_dialer_options way = {o->loop, o->home, o->gate, o->node_tls};
    if (!a->backends) a->backends = backends_new(&way, o->front_proxy);
    return a->backends;
}

/* Rejects a redirect, because it could send the client and its credentials anywhere. Any other response is passed on,
 * with this master's response headers added unless it already has an Audit-Id. */
static enum http_forward_action forward_on_response(void *ctx, int status, struct buf *headers)
{
    const struct request *r = ((struct forwarding *)ctx)->request;
    if (status >= 300 && status < 400 && http_headers_find(buf_str(headers), "Location").p)
        return FORWARD_REFUSE;
    if (!http_headers_find(buf_str(headers), "Audit-Id").p)
        buf_append(headers, r->headers.data, r->headers.len);
    return FORWARD_PASS;
}

/* The response has no Retry-After header, because a client that honors it would repeat a request that the server may
 * already have carried out. */
static void reply_unavailable(struct request *r, const char *why)
{
    mem_auto char *message = mem_printf("service unavailable: %s", why);
    reply_status(r, &(struct status){.code = 503, .message = message});
}

static void forward_on_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                               const struct error *err)
{
    struct request *r = ((struct forwarding *)ctx)->request;
    (void)status, (void)text;
    request_return_exchange(r, x);
    if (err->code)
        reply_unavailable(r, err->text);
    else
        reply_status(r, &(struct status){.code = 502,
                                         .message = "the backend attempted to redirect this "
                                                    "request, which is not permitted"});
}

static void forward_on_ended(void *ctx)
{
    struct forwarding *f = ctx;
    backend_release(&f->lease);
    request_unref(f->request);
    mem_free(f);
}

/* Returns whether the request is long-running in the Kubernetes sense, and may therefore be idle for a long time. */
static bool is_long(struct request *r)
{
    char word[METHOD_TEXT];
    struct str protocol;
    struct rbac_access a = access_of_request(r, 0, word);
    return str_is(a.verb, "watch") || str_is(a.subresource, "log") ||
           str_is(a.subresource, "proxy") || http_wants_upgrade(r->x, &protocol);
}

static void forward_start(struct request *r, const struct backend_lease *lease, const char *headers)
{
    static const char *const without[] = {"x-remote-", "audit-id", NULL};
    struct forwarding *f = mem_new(struct forwarding);
    struct str given = http_target(r->x);
    mem_auto char *target = mem_strndup(given.p, given.n);
    *f = (struct forwarding){request_ref(r), *lease};
    const struct http_forward_options options = {
        .loop = r->api->options.loop,
        .client = lease->client,
        .target = target,
        .headers = headers,
        .without = without,
        .tell_client = true,
        .idle_ms = is_long(r) ? LONG_MS : SHORT_MS,
        .ctx = f,
        .response = forward_on_response,
        .refused = forward_on_refused,
        .ended = forward_on_ended,
    };
    http_forward(request_lend_exchange(r), &options);
}

void serve_aggregated(struct request *r)
{
    const struct api_service *s =
        api_services_find(r->api->api_services, r->route.group, r->route.version);
    buf_auto struct buf user = BUF_INIT, headers = BUF_INIT, why = BUF_INIT;
    struct backend_lease lease;
    struct error err = {0};
    char id[UID_TEXT];
    user_info_put_writer(r, &user);
    request_id_text(r, id);
    buf_printf(&headers, "Audit-Id: %s\r\n", id);
    if (!s || !api_service_path_is_plain(str_of(r->path))) {
        reply_no_such_path(r);
    } else if (!s->available) {
        printable_put_command(&why, "'kubectl describe apiservice %s' says why",
                              s->object->id->name);
        reply_unavailable(r, why.data);
    } else if (!api_service_put_user(mp_read_buf(&user), &headers)) {
        reply_error(
            r, 400, NULL,
            "the user's name or groups contain characters that are not allowed in HTTP headers");
    } else if (backend_lease(aggregation_backends(r->api), s->object,
                             !str_is(http_method(r->x), "GET"), &lease, &err)) {
        reply_unavailable(r, err.text);
    } else {
        forward_start(r, &lease, headers.data);
    }
}
