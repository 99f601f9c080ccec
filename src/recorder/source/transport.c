#include "recorder/source/transport.h"

#include "base/clock.h"
#include "client/concurrent/api_client.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"
#include "version.h"

enum {
    TRANSPORT_TICK_MS = 100,
    TRANSPORT_TICK_BYTES = 1 << 20,
    PROBE_EVERY_MS = 5000,
    PROBE_LIMIT_MS = 15 * 1000,
    STREAMS_MIN = 8,
};

struct transport_link {
    struct list link;
    struct http2_client
        *http2; /* With HTTP/1.1 this is NULL, and each call has its own connection. */
    unsigned calls;
    /* A watch can be silent for minutes, so only another request shows that the connection works. */
    struct transport_call probe;
    int64_t alive_ms;
};

struct transport {
    struct session *session;
    uv_loop_t loop;
    uv_timer_t tick;
    struct list links, exchanges;
    char *headers;
    unsigned streams_max; /* This is 0 for HTTP/1.1. */
    size_t received;
    bool has_news, is_suspect;
};

/* The clients report the end of a canceled request later, so this part outlives the call. */
struct transport_exchange {
    struct list link;
    struct transport *transport;
    struct transport_link *via;
    struct transport_call *call; /* This is NULL once the request is canceled. */
    uint64_t deadline_ms;
};

static void exchange_on_status(void *exchange, int status)
{
    struct transport_exchange *x = exchange;
    if (x->call) x->call->status = status;
}

static void exchange_on_body(void *exchange, const void *bytes, size_t n)
{
    struct transport_exchange *x = exchange;
    if (!x->call) return;
    buf_append(&x->call->body, bytes, n);
    x->call->heard_ms = clock_wall_ms();
    x->transport->received += n;
}

static void exchange_on_done(void *exchange, const struct error *err)
{
    struct transport_exchange *x = exchange;
    if (x->call) {
        x->call->exchange = NULL;
        x->call->is_done = x->transport->has_news = true;
        x->call->err = *err;
        x->transport->is_suspect |= err->code || x->call->status == 401;
    }
    x->via->calls--;
    list_remove(&x->link);
    mem_free(x);
}

static void exchange_on_http1_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    exchange_on_status(http_call_data(c), status);
}

static void exchange_on_http1_body(struct http_call *c, const void *bytes, size_t n)
{
    exchange_on_body(http_call_data(c), bytes, n);
}

static void exchange_on_http1_done(struct http_call *c, const struct error *err)
{
    exchange_on_done(http_call_data(c), err);
}

static void transport_cancel(struct transport_call *call)
{
    struct transport_exchange *x = call->exchange;
    if (x) x->call = NULL;
    if (x && x->via->http2) http2_call_cancel(x->via->http2, x);
    if (call->http1) http_client_close(call->http1);
    call->exchange = NULL;
    call->http1 = NULL;
}

void transport_end(struct transport_call *call)
{
    transport_cancel(call);
    buf_free(&call->body);
    *call = (struct transport_call){0};
}

static void transport_send(struct transport *t, struct transport_link *via,
                           struct transport_call *call, const char *path, unsigned limit_ms)
{
    static const struct http2_call_events http2 = {exchange_on_status, exchange_on_body,
                                                   exchange_on_done};
    static const struct http_call_events http1 = {exchange_on_http1_status, exchange_on_http1_body,
                                                  exchange_on_http1_done};
    mem_auto char *target = mem_printf("%s%s", session_url(t->session)->prefix, path);
    struct transport_exchange *x = mem_new(struct transport_exchange);
    int64_t now_ms = clock_wall_ms();
    struct error err;
    if (call->exchange) transport_cancel(call);
    buf_free(&call->body);
    *call = (struct transport_call){
        .sent_ms = now_ms, .heard_ms = now_ms, .exchange = x, .http1 = call->http1};
    *x = (struct transport_exchange){
        .transport = t, .via = via, .call = call, .deadline_ms = clock_now_ms() + limit_ms};
    list_push(&t->exchanges, &x->link);
    via->calls++;
    uv_update_time(&t->loop);
    if (via->http2) {
        const struct http2_call_request request = {
            .method = "GET", .target = target, .headers = t->headers};
        if (http2_call(via->http2, &request, &http2, x, &err)) exchange_on_done(x, &err);
        return;
    }
    if (!call->http1) call->http1 = session_new_http_client(t->session, &t->loop);
    http_call(call->http1, "GET", target, t->headers, NULL, 0, 0, &http1, x);
}

static void transport_probe(struct transport *t, struct transport_link *l)
{
    transport_send(t, l, &l->probe, "/version", PROBE_LIMIT_MS);
}

static struct transport_link *transport_free_link(struct transport *t)
{
    list_each(it, &t->links)
    {
        struct transport_link *l = container_of(it, struct transport_link, link);
        if (!l->http2 || l->calls + 1 < t->streams_max) return l;
    }
    struct transport_link *l = mem_new(struct transport_link);
    if (t->streams_max) l->http2 = session_new_http2_client(t->session, &t->loop);
    list_push(&t->links, &l->link);
    transport_probe(t, l);
    return l;
}

void transport_get(struct transport *t, struct transport_call *call, const char *path,
                   unsigned limit_ms)
{
    transport_send(t, transport_free_link(t), call, path, limit_ms);
}

static void transport_on_tick(uv_timer_t *timer)
{
    container_of(timer, struct transport, tick)->has_news = true;
    uv_stop(timer->loop);
}

static void transport_receive(struct transport *t)
{
    do uv_run(&t->loop, t->has_news ? UV_RUN_NOWAIT : UV_RUN_ONCE);
    while (!t->has_news && t->received < TRANSPORT_TICK_BYTES);
    t->has_news = false;
    t->received = 0;
    uint64_t now_ms = clock_now_ms();
    list_each(it, &t->exchanges)
    {
        struct transport_exchange *x = container_of(it, struct transport_exchange, link);
        struct transport_call *call = x->call;
        if (!call || now_ms < x->deadline_ms) continue;
        transport_cancel(call);
        call->is_done = true;
        error_set(&call->err, E_TIMEOUT, "no response in time");
    }
}

int transport_wait(struct transport *t, struct error *err)
{
    transport_receive(t);
    list_each(it, &t->links)
    {
        struct transport_link *l = container_of(it, struct transport_link, link);
        const struct transport_call *probe = &l->probe;
        if (!probe->is_done) continue;
        if (!probe->err.code && probe->status != 401 && probe->status < 500) {
            l->alive_ms = probe->sent_ms;
            if (t->is_suspect || llabs(clock_wall_ms() - probe->sent_ms) >= PROBE_EVERY_MS)
                transport_probe(t, l);
            if (!probe->is_done || !probe->err.code) continue;
        }
        buf_auto struct buf packed = BUF_INIT;
        return transport_result(probe, &packed, err);
    }
    t->is_suspect = false;
    return 0;
}

int64_t transport_alive_ms(const struct transport *t)
{
    int64_t alive_ms = INT64_MAX;
    list_each(it, &t->links)
    {
        const struct transport_link *l = container_of(it, struct transport_link, link);
        if (l->alive_ms < alive_ms) alive_ms = l->alive_ms;
    }
    return alive_ms;
}

int transport_result(const struct transport_call *call, struct buf *packed, struct error *err)
{
    if (call->err.code) return error_set(err, call->err.code, "%s", call->err.text);
    if (call->status != 200) {
        mem_auto char *text = api_status_text(call->status, buf_str(&call->body));
        int code = call->status == 403   ? E_DENIED
                   : call->status == 404 ? E_NOTFOUND
                   : call->status == 410 ? E_GONE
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
    t->session = session;
    t->headers = mem_printf("%.*sAccept: application/json\r\nUser-Agent: logship-record/%s\r\n",
                            STR_ARGS(session_credential_headers(session)), LOGSHIP_VERSION);
    list_init(&t->links);
    list_init(&t->exchanges);
    uv_loop_init(&t->loop);
    uv_timer_init(&t->loop, &t->tick);
    uv_timer_start(&t->tick, transport_on_tick, TRANSPORT_TICK_MS, TRANSPORT_TICK_MS);
    t->streams_max = session_url(session)->secure ? STREAMS_MIN : 0;
    struct transport_link *l = transport_free_link(t);
    if (!l->http2) return t;
    while (!l->probe.is_done) transport_receive(t);
    t->streams_max = l->probe.status ? http2_client_calls_max(l->http2) : 0;
    if (t->streams_max >= STREAMS_MIN) return t;
    http2_client_close(l->http2);
    l->http2 = NULL;
    transport_probe(t, l);
    return t;
}

void transport_close(struct transport *t)
{
    list_each(it, &t->links)
    {
        struct transport_link *l = container_of(it, struct transport_link, link);
        transport_end(&l->probe);
        if (l->http2) http2_client_close(l->http2);
    }
    uv_close((uv_handle_t *)&t->tick, NULL);
    uv_run(&t->loop, UV_RUN_DEFAULT);
    uv_loop_close(&t->loop);
    list_each_safe(it, &t->links) mem_free(container_of(it, struct transport_link, link));
    mem_free(t->headers);
    mem_free(t);
}
