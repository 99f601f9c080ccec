#include "client/concurrent/api_client.h"

#include "client/concurrent/api_jobs.h"
#include "client/concurrent/api_watch.h"

enum {
    API_TICK_MS = 10,
    API_RETRY_STEP_MS = 100,
    API_ROUNDS_MAX = 20,
    API_CONNECT_ROUNDS_MAX = 5,
    API_WARNINGS_MAX = 5
};

int api_fail(struct api_client *api, int code, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return api->err.code ? api->err.code : error_set(&api->err, code, "%s", text.data);
}

void api_note_warnings(struct api_client *api, struct str headers)
{
    /* Few responses have a warning, and one search costs less than splitting their headers. */
    if (!headers.n || !memmem(headers.p, headers.n, "299 ", 4)) return;
    buf_auto struct buf text = BUF_INIT;
    const struct buf *known = &api->warnings.items;
    while (api->warnings.count < API_WARNINGS_MAX && engine_next_warning(&headers, &text))
        if (!known->len || !memmem(known->data, known->len, text.data, text.len))
            record_list_add(&api->warnings, FIELD_TEXT(NULL, &text));
}

/* Besides what a session would repeat, a benchmark repeats lost responses and internal errors, which an overloaded
 * server causes, so that one of them does not end a long run. It pauses only briefly, since it measures the server. */
enum retry_action api_review(const struct api_client *api, struct engine_request *r,
                             bool is_transient)
{
    if (api->err.code || r->is_rejected || r->rounds == API_ROUNDS_MAX ||
        (r->err.code == E_TIMEOUT && r->rounds && r->was_sent))
        return RETRY_NEVER;
    r->pause_ms = (r->rounds + 1) * API_RETRY_STEP_MS;
    if (r->err.code)
        return r->was_sent || r->rounds < API_CONNECT_ROUNDS_MAX ? RETRY_ELSEWHERE_OR_LATER
                                                                 : RETRY_ELSEWHERE;
    return is_transient || r->answer.status >= 500 ? RETRY_LATER : retry_decide(&r->attempt);
}

static void api_tick(uv_timer_t *timer)
{
    struct api_client *api = container_of(timer, struct api_client, tick);
    if (api->options.check && !api->err.code) api->options.check(api->options.check_ctx, &api->err);
    api_fill_jobs(api);
}

int api_turn(struct api_client *api)
{
    uv_run(&api->loop, UV_RUN_ONCE);
    bool is_interrupted = *api->options.interrupts > api->interrupts;
    if (is_interrupted) {
        api->interrupts = *api->options.interrupts;
        api_fail(api, E_CLOSED, "interrupted");
    }
    /* The first signal lets requests finish, so that the cleanup knows what they have created. */
    if (api->err.code) api_cancel_tasks(api, is_interrupted && api->interrupts > 1);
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
    struct list *lists[] = {&api->jobs, &api->watches, &api->idle, &api->running};
    *api = (struct api_client){.options = options};
    for (size_t i = 0; i < COUNT_OF(lists); i++) list_init(lists[i]);
    uv_loop_init(&api->loop);
    uv_timer_init(&api->loop, &api->tick);
    uv_timer_start(&api->tick, api_tick, tick_ms, tick_ms);
    api->engine = engine_new(options.session, &api->loop, options.agent);
    session_answer_auto struct session_answer answer = {0};
    api->err.code =
        session_request(options.session, SESSION_CALL(.path = "/version"), &answer, &api->err);
    if (answer.status == 401)
        api->err.code = session_refusal(options.session, &answer, NULL, &api->err);
    uv_update_time(&api->loop);
}

void api_close(struct api_client *api)
{
    api_stop_watches(api);
    api_stop_jobs(api);
    api_free_tasks(api);
    engine_close(api->engine);
    uv_close((uv_handle_t *)&api->tick, NULL);
    uv_run(&api->loop, UV_RUN_DEFAULT);
    uv_loop_close(&api->loop);
    api_free_watches(api);
    buf_free(&api->packed);
    record_list_free(&api->warnings);
}
