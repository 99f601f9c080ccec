/* Serves GET pods/NAME/log on a recording by streaming the log from the source, with the recorder's credentials. */
#include "api/connect/handlers.h"
#include "api/server/core_access.h"
#include "api/server/recording_mode.h"
#include "api/server/reply.h"
#include "api/source/source_client.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"

enum { SOURCE_LOG_MS = 60 * 1000, SOURCE_FOLLOW_MS = 4 * 3600 * 1000 };

struct source_log {
    struct source_call call;
    struct source_client *source;
    struct request *request;
    struct http_client *http;
    unsigned attempts;
    bool repeats;
};

static void source_log_fail(struct request *r, int code, struct str why)
{
    mem_auto char *message =
        mem_printf("cannot read the log from the recorded cluster: %.*s", STR_ARGS(why));
    reply_status(r, &(struct status){.code = code, .message = message});
}

/* The client must not follow a redirect, or take the refusal of the recorder's credentials for that of its own. */
static enum http_forward_action source_log_on_response(void *ctx, int status, struct buf *headers)
{
    struct source_log *l = ctx;
    l->repeats = source_client_should_repeat(l->source, &l->call, status) && l->attempts == 1;
    if (status / 100 == 3 || status == 401 || status == 403) return FORWARD_REFUSE;
    /* A gateway in front of the source may set cookies that stand for the recorder. */
    buf_clear(headers);
    buf_printf(headers, "Content-Type: %s\r\n", status < 400 ? "text/plain" : "application/json");
    return FORWARD_PASS;
}

static void source_log_on_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                                  const struct error *err)
{
    struct source_log *l = ctx;
    (void)text;
    request_return_exchange(l->request, x);
    if (l->repeats) return;
    source_log_fail(l->request, status == 403 ? 403 : 503,
                    str_of(status == 403   ? "the recorder has no permission to get pods/log"
                           : status == 401 ? "it rejects the recorder's credentials"
                           : err->code     ? err->text
                                           : "it responds with a redirect"));
}

static void source_log_on_ended(void *ctx)
{
    struct source_log *l = ctx;
    if (l->http) http_client_close(l->http);
    l->http = NULL;
    if (l->repeats) {
        l->repeats = false;
        source_client_prepare(l->source, &l->call);
        return;
    }
    request_unref(l->request);
    mem_free(l);
}

static void source_log_send(struct source_call *call, const struct source_login *login,
                            const char *failure)
{
    static const char *const without[] = {"x-",     "audit-id",        "cookie",
                                          "accept", "accept-encoding", NULL};
    struct source_log *l = container_of(call, struct source_log, call);
    struct request *r = l->request;
    if (!r->x || !login) {
        if (r->x) source_log_fail(r, 503, str_of(failure));
        source_log_on_ended(l);
        return;
    }
    buf_auto struct buf target = BUF_INIT;
    mem_auto char *headers = mem_printf("%.*s", STR_ARGS(login->headers));
    buf_printf(&target, "%s/api/v1/namespaces/", login->prefix);
    http_put_escaped(r->route.ns, "", &target);
    buf_puts(&target, "/pods/");
    http_put_escaped(r->route.name, "", &target);
    buf_printf(&target, "/log?%.*s", STR_ARGS(http_query(r->x)));
    l->http = source_client_connect(l->source);
    l->attempts++;
    const struct http_forward_options options = {
        .loop = r->api->options.loop,
        .client = l->http,
        .target = target.data,
        .headers = headers,
        .without = without,
        .idle_ms = request_flag(r, "follow") ? SOURCE_FOLLOW_MS : SOURCE_LOG_MS,
        .ctx = l,
        .response = source_log_on_response,
        .refused = source_log_on_refused,
        .ended = source_log_on_ended,
    };
    http_forward(request_lend_exchange(r), &options);
}

/* Only recorded pods are served, so that the recorder's credentials reach no further than the recording does. */
static void source_log_with_pod(struct request *r, struct fetch *f)
{
    if (!f->count) {
        reply_not_found(r);
        return;
    }
    struct source_log *l = mem_new(struct source_log);
    *l = (struct source_log){.call.ready = source_log_send,
                             .source = r->api->recording->source,
                             .request = request_ref(r)};
    source_client_prepare(l->source, &l->call);
}

void serve_source_log(struct request *r)
{
    if (r->api->recording->source)
        fetch_start(r, kind_pod, r->route.ns, r->route.name, FRESH_ANY, source_log_with_pod);
    else
        source_log_fail(r, 503, STR("the recorder runs with --offline"));
}
