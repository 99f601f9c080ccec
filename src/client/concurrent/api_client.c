#include "client/concurrent/api_client.h"

#include "client/concurrent/api_jobs.h"
#include "client/concurrent/api_watch.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <strings.h>

enum { API_TICK_MS = 10, API_RETRY_STEP_MS = 100, API_WARNINGS_MAX = 5 };

int api_fail(struct api_client *api, int code, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return api->err.code ? api->err.code : error_set(&api->err, code, "%s", text.data);
}

char *api_status_text(int status, struct str response)
{
    buf_auto struct buf packed = BUF_INIT;
    if (response.n && !json_parse_response(response, &packed, NULL))
        response = mp_str(mp_get(mp_read_buf(&packed), "message"));
    return mem_printf("HTTP status %d: %.*s", status, STR_ARGS(response));
}

/* --- channels --- */

static void note_warnings(struct api_client *api, struct str headers)
{
    struct str name, value;
    /* Few responses have a warning, and one search costs less than splitting their headers. */
    if (!headers.n || !memmem(headers.p, headers.n, "299 ", 4)) return;
    while (api->warnings.count < API_WARNINGS_MAX && http_header_next(&headers, &name, &value)) {
        const struct buf *known = &api->warnings.items;
        if (name.n != strlen("warning") || strncasecmp(name.p, "warning", name.n) != 0) continue;
        if (str_starts(value, "299 - ")) value = (struct str){value.p + 6, value.n - 6};
        if (!known->len || !memmem(known->data, known->len, value.p, value.n))
            record_list_add(&api->warnings, FIELD_TEXT(NULL, value));
    }
}

static void channel_on_status(void *channel, int status)
{
    ((struct api_channel *)channel)->status = status;
}

static void channel_on_body(void *channel, const void *bytes, size_t n)
{
    struct api_channel *c = channel;
    c->body(c, (struct str){bytes, n});
}

static void channel_on_done(void *channel, const struct error *err)
{
    struct api_channel *c = channel;
    list_remove(&c->link);
    c->api->lost_credentials |= c->status == 401 && c->generation == c->api->generation;
    c->done(c, err);
}

static void channel_on_http1_status(struct http_call *call, int status, struct str content_type)
{
    (void)content_type;
    struct api_channel *c = http_call_data(call);
    c->status = status;
    note_warnings(c->api, http_call_headers(call));
}

static void channel_on_http1_body(struct http_call *call, const void *bytes, size_t n)
{
    channel_on_body(http_call_data(call), bytes, n);
}

static void channel_on_http1_done(struct http_call *call, const struct error *err)
{
    channel_on_done(http_call_data(call), err);
}

static void channel_complete_request(struct api_client *api, struct http2_call_request *request)
{
    struct str credentials = session_credential_headers(api->options.session);
    buf_clear(&api->target);
    buf_puts(&api->target, session_url(api->options.session)->prefix);
    buf_puts(&api->target, request->target);
    buf_clear(&api->headers);
    buf_puts(&api->headers, str_not_null(request->headers));
    buf_append(&api->headers, credentials.p, credentials.n);
    if (api->options.agent) buf_printf(&api->headers, "User-Agent: %s\r\n", api->options.agent);
    request->target = api->target.data;
    request->headers = api->headers.len ? api->headers.data : NULL;
}

void api_channel_send(struct api_channel *c, struct http2_call_request request, unsigned silence_ms)
{
    static const struct http2_call_events http2 = {channel_on_status, channel_on_body,
                                                   channel_on_done};
    static const struct http_call_events http1 = {channel_on_http1_status, channel_on_http1_body,
                                                  channel_on_http1_done};
    struct api_client *api = c->api;
    channel_complete_request(api, &request);
    if (c->client && c->generation != api->generation) {
        http_client_close(c->client);
        c->client = NULL;
    }
    c->generation = api->generation;
    c->status = 0;
    list_init(&c->link);
    if (c->is_multiplexed) {
        struct error err;
        if (!api->http2) api->http2 = session_new_http2_client(api->options.session, &api->loop);
        if (!http2_call(api->http2, &request, &http2, c, &err)) return;
        api_fail(api, err.code, "%s", err.text);
        api_channel_retry(c, 0);
        return;
    }
    if (!c->client) c->client = session_new_http_client(api->options.session, &api->loop);
    list_push(&api->sent, &c->link);
    c->call = http_call(c->client, request.method, request.target, request.headers, request.body.p,
                        request.body.n, silence_ms, &http1, c);
}

void api_channel_retry(struct api_channel *c, unsigned failures)
{
    c->api->lost_server |= !c->status && c->generation == c->api->generation;
    c->resend_ms = uv_now(&c->api->loop) + (uint64_t)failures * API_RETRY_STEP_MS;
    list_push(&c->api->delayed, &c->link);
}

/* --- the loop --- */

static void api_tick(uv_timer_t *timer)
{
    struct api_client *api = container_of(timer, struct api_client, tick);
    list_each_safe(it, &api->delayed)
    {
        struct api_channel *c = container_of(it, struct api_channel, link);
        if (c->resend_ms > uv_now(&api->loop) && !api->err.code) continue;
        list_remove(it);
        c->resend(c);
    }
    api_fill_jobs(api);
}

/* One request through the session makes it fail over or renew its credentials, if that is necessary. */
static void api_find_master(struct api_client *api)
{
    struct session *s = api->options.session;
    session_answer_auto struct session_answer answer = {0};
    const char *before = session_server(s);
    api->err.code = session_request(s, SESSION_CALL(.path = "/version"), &answer, &api->err);
    if (answer.status == 401) api->err.code = session_refusal(s, &answer, NULL, &api->err);
    api->generation += api->lost_credentials || session_server(s) != before;
    api->lost_server = api->lost_credentials = false;
    uv_update_time(&api->loop);
}

static void api_close_http2(struct api_client *api)
{
    if (api->http2) http2_client_close(api->http2);
    api->http2 = NULL;
}

int api_turn(struct api_client *api)
{
    uv_run(&api->loop, UV_RUN_ONCE);
    if (*api->options.interrupts > api->interrupts) {
        api->interrupts = *api->options.interrupts;
        api_fail(api, E_CLOSED, "interrupted");
        /* The first signal lets requests finish, so that the cleanup knows what they have created. */
        if (api->interrupts > 1)
            list_each(it, &api->sent)
                http_call_cancel(container_of(it, struct api_channel, link)->call);
    }
    /* Multiplexed requests have no timeout, so nobody must wait for them after a failure. */
    if (api->err.code)
        api_close_http2(api);
    else if (api->lost_server || api->lost_credentials)
        api_find_master(api);
    api_fill_jobs(api);
    return api->err.code;
}

int api_pause(struct api_client *api, double seconds)
{
    uint64_t start_ns = uv_hrtime();
    while (!api->err.code && (double)(uv_hrtime() - start_ns) / 1e9 < seconds) api_turn(api);
    return api->err.code;
}

void api_begin_cleanup(struct api_client *api)
{
    api->err.code = 0;
    if (!api->interrupts) api->interrupts = 1;
}

void api_open(struct api_client *api, struct api_options options)
{
    unsigned tick_ms = options.tick_ms ? options.tick_ms : API_TICK_MS;
    struct list *lists[] = {&api->jobs, &api->watches, &api->idle, &api->sent, &api->delayed};
    *api = (struct api_client){.options = options};
    for (size_t i = 0; i < COUNT_OF(lists); i++) list_init(lists[i]);
    uv_loop_init(&api->loop);
    uv_timer_init(&api->loop, &api->tick);
    uv_timer_start(&api->tick, api_tick, tick_ms, tick_ms);
    api_find_master(api);
}

void api_close(struct api_client *api)
{
    api_stop_watches(api);
    api_stop_jobs(api);
    api_free_tasks(api);
    api_close_http2(api);
    uv_close((uv_handle_t *)&api->tick, NULL);
    uv_run(&api->loop, UV_RUN_DEFAULT);
    uv_loop_close(&api->loop);
    api_free_watches(api);
    buf_free(&api->target);
    buf_free(&api->headers);
    buf_free(&api->packed);
    record_list_free(&api->warnings);
}
