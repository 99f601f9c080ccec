#include "recorder/source/transport.h"

#include "base/clock.h"
#include "proto/codec/json.h"
#include "version.h"

#include <uv.h>

enum {
    TRANSPORT_TICK_MS = 100,
    TRANSPORT_TICK_BYTES = 1 << 20,
    TRANSPORT_REFUSAL_BYTES = 1 << 20,
    TRANSPORT_ERRORS_MAX = 3,
    NEXT_PAGE_RETRY_MS = 5 * 60 * 1000, /* A continue token is valid for about this long. */
    PROBE_EVERY_MS = 5000,
    PROBE_SUSPECT_MS = 250,
    PROBE_LIMIT_MS = 15 * 1000,
};

struct transport {
    uv_loop_t loop;
    uv_timer_t tick;
    struct engine *engine;
    /* A watch can be silent for minutes, and a proxy answers PING frames itself. So only another request shows that the
     * server works. */
    struct transport_call probe;
    int64_t alive_ms;
    struct error broken;
    size_t received;
    bool has_news, is_suspect;
};

static void transport_wake(struct transport *t)
{
    t->has_news = true;
    uv_stop(&t->loop);
}

static void transport_on_tick(uv_timer_t *timer)
{
    transport_wake(container_of(timer, struct transport, tick));
}

static void call_on_head(struct engine_request *r, struct str headers)
{
    (void)headers;
    if (r->answer.status == 200) container_of(r, struct transport_call, request)->status = 200;
}

static int call_consume(void *ctx, struct str bytes, struct error *err)
{
    (void)err;
    struct transport_call *call = ctx;
    buf_append(&call->body, bytes.p, bytes.n);
    call->heard_ms = clock_wall_ms();
    call->transport->received += bytes.n;
    return 0;
}

static enum retry_action call_review(struct engine_request *r)
{
    struct transport_call *call = container_of(r, struct transport_call, request);
    if (r->is_severed && r->err.code) call->transport->broken = r->err;
    if (call->purpose == TRANSPORT_WATCH && call->status) return RETRY_NEVER;
    bool is_transient = r->err.code
                            ? r->was_sent && r->err.code != E_TIMEOUT
                            : call->purpose == TRANSPORT_NEXT_PAGE && r->answer.status >= 500;
    if (!is_transient || call->errors++ >= TRANSPORT_ERRORS_MAX) return retry_decide(&r->attempt);
    call->transport->is_suspect = true;
    call->status = 0;
    buf_free(&call->body);
    return RETRY_LATER;
}

static void call_on_done(struct engine_request *r)
{
    struct transport_call *call = container_of(r, struct transport_call, request);
    call->status = r->answer.status;
    call->is_done = true;
    call->transport->is_suspect |= r->err.code || call->status == 401;
    transport_wake(call->transport);
}

void transport_end(struct transport_call *call)
{
    engine_free_request(&call->request);
    buf_free(&call->body);
    mem_free(call->path);
    *call = (struct transport_call){0};
}

void transport_get(struct transport *t, struct transport_call *call, const char *path,
                   enum transport_purpose purpose, unsigned limit_ms)
{
    static const struct engine_events events = {
        .head = call_on_head, .review = call_review, .done = call_on_done};
    static const char aggregated[] =
        "Accept: "
        "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json\r\n";
    transport_end(call);
    call->transport = t;
    call->path = mem_strdup(path);
    call->purpose = purpose;
    call->sent_ms = call->heard_ms = clock_wall_ms();
    call->request = (struct engine_request){
        .call = {.path = call->path,
                 .headers = purpose == TRANSPORT_DISCOVERY ? aggregated : NULL,
                 .consume = call_consume,
                 .ctx = call,
                 .once = call == &t->probe,
                 .total_ms = limit_ms,
                 .body_max = TRANSPORT_REFUSAL_BYTES,
                 .retry_ms = purpose == TRANSPORT_NEXT_PAGE ? NEXT_PAGE_RETRY_MS : 0},
        .events = &events,
        .protocol = ENGINE_HTTP2_IF_POSSIBLE,
        .is_pinned = true};
    engine_start(t->engine, &call->request);
}

static void transport_probe(struct transport *t)
{
    t->is_suspect = false;
    transport_get(t, &t->probe, "/version", TRANSPORT_READ, PROBE_LIMIT_MS);
}

int transport_wait(struct transport *t, struct error *err)
{
    const struct transport_call *probe = &t->probe;
    buf_auto struct buf packed = BUF_INIT;
    while (!t->has_news && t->received < TRANSPORT_TICK_BYTES) uv_run(&t->loop, UV_RUN_ONCE);
    t->has_news = false;
    t->received = 0;
    if (t->broken.code) return error_set(err, t->broken.code, "%s", t->broken.text);
    if (!probe->is_done) return 0;
    if (probe->request.err.code || probe->status == 401 || probe->status >= 500)
        return transport_result(probe, &packed, err);
    t->alive_ms = probe->sent_ms;
    if (llabs(clock_wall_ms() - probe->sent_ms) >=
        (t->is_suspect ? PROBE_SUSPECT_MS : PROBE_EVERY_MS))
        transport_probe(t);
    return 0;
}

int64_t transport_alive_ms(const struct transport_call *call)
{
    int64_t link_ms = engine_alive_ms(&call->request), server_ms = call->transport->alive_ms;
    return link_ms < server_ms ? link_ms : server_ms;
}

int transport_result(const struct transport_call *call, struct buf *packed, struct error *err)
{
    if (call->request.err.code || call->status != 200) {
        mem_auto char *text = engine_failure_text(&call->request);
        int code = call->request.err.code ? call->request.err.code
                   : call->status == 403  ? E_DENIED
                   : call->status == 404  ? E_NOTFOUND
                   : call->status == 410  ? E_GONE
                                          : E_IO;
        return error_set(err, code, "%s", text);
    }
    if (json_parse_response(buf_str(&call->body), packed, NULL) ||
        mp_whole(packed->data, packed->len).type != MP_MAP)
        return error_set(err, E_INVALID, "the response is not a JSON object");
    return 0;
}

struct transport *transport_open(struct session *session)
{
    struct transport *t = mem_new(struct transport);
    uv_loop_init(&t->loop);
    uv_timer_init(&t->loop, &t->tick);
    uv_timer_start(&t->tick, transport_on_tick, TRANSPORT_TICK_MS, TRANSPORT_TICK_MS);
    t->engine = engine_new(session, &t->loop, "logship-record/" LOGSHIP_VERSION);
    transport_probe(t);
    return t;
}

void transport_close(struct transport *t)
{
    transport_end(&t->probe);
    engine_close(t->engine);
    uv_close((uv_handle_t *)&t->tick, NULL);
    uv_run(&t->loop, UV_RUN_DEFAULT);
    uv_loop_close(&t->loop);
    mem_free(t);
}
