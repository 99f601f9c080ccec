#include "client/concurrent/api_jobs.h"

#include "bench/bench_stream.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <strings.h>

enum {
    API_TICK_MS = 10,
    API_SILENCE_MS = 5 * 60 * 1000, /* Deleting a large collection takes Kubernetes minutes. */
    API_RETRIES_MAX = 20,
    API_RETRY_STEP_MS = 100,
    API_RESPONSE_MAX = 64 << 20,
    API_WARNINGS_MAX = 5,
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

void api_request(struct api_task *t, const char *method, unsigned tolerance,
                 struct record_field body, const char *path_format, ...)
{
    struct buf path = BUF_INIT; /* The arguments may point into the previous path. */
    va_list args;
    va_start(args, path_format);
    buf_vprintf(&path, path_format, args);
    va_end(args);
    buf_free(&t->path);
    t->path = path;
    t->method = method;
    t->tolerance = tolerance;
    t->retries = 0;
    t->content_type = strcmp(method, "PATCH") ? "application/json" : "application/merge-patch+json";
    buf_clear(&t->body);
    if (body.type != RECORD_ABSENT) record_write_json(&t->body, body);
}

char *api_rejection(const struct api_task *t)
{
    buf_auto struct buf packed = BUF_INIT;
    struct str text = buf_str(&t->response);
    if (text.n && !json_parse(text.p, text.n, &packed, NULL))
        text = mp_str(mp_get(mp_read_buf(&packed), "message"));
    return mem_printf("HTTP status %d: %.*s", t->status, STR_ARGS(text));
}

static void task_send(struct api_task *t);
static void job_fill(struct api_job *job);

/* Sends the task's next request, or returns the task to the pool if it has none. */
static void task_advance(struct api_task *t)
{
    struct api_client *api = t->job->api;
    t->method = NULL;
    t->job->next(t);
    t->stage++;
    if (t->method && !api->err.code) {
        task_send(t);
        return;
    }
    t->job->finished++;
    api->running--;
    list_push(api->idle.next, &t->link);
}

static void note_warnings(struct api_client *api, struct str headers)
{
    struct str name, value;
    while (api->warnings.count < API_WARNINGS_MAX && http_header_next(&headers, &name, &value)) {
        const struct buf *known = &api->warnings.items;
        if (name.n != strlen("warning") || strncasecmp(name.p, "warning", name.n) != 0) continue;
        if (str_starts(value, "299 - ")) value = (struct str){value.p + 6, value.n - 6};
        if (!known->len || !memmem(known->data, known->len, value.p, value.n))
            record_list_add(&api->warnings, FIELD_TEXT(NULL, value));
    }
}

static void task_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    struct api_task *t = http_call_data(c);
    t->status = status;
    note_warnings(t->job->api, http_call_headers(c));
}

static void task_body(struct http_call *c, const void *bytes, size_t n)
{
    struct api_task *t = http_call_data(c);
    if (t->response.len < API_RESPONSE_MAX) buf_append(&t->response, bytes, n);
}

static bool task_is_tolerated(const struct api_task *t)
{
    return t->status / 100 == 2 || (t->status / 100 == 4 && t->tolerance & TOLERATE_REJECTION) ||
           (t->status == 404 && t->tolerance & TOLERATE_MISSING) ||
           (t->status == 409 && t->tolerance & TOLERATE_CONFLICT);
}

static void task_done(struct http_call *c, const struct error *err)
{
    struct api_task *t = http_call_data(c);
    struct api_job *job = t->job;
    struct api_client *api = job->api;
    list_remove(&t->link);
    /* After a request with an unknown outcome, a conflict means that it has succeeded. */
    if (err->code == E_UNKNOWN || t->status >= 500) t->tolerance |= TOLERATE_CONFLICT;
    bool passing = err->code == E_UNKNOWN || t->status == 429 || t->status >= 500 ||
                   (t->status == 404 && t->tolerance & RETRY_MISSING);
    if (passing && !api->err.code && t->retries < API_RETRIES_MAX) {
        t->retry_ms = uv_now(&api->loop) + (uint64_t)++t->retries * API_RETRY_STEP_MS;
        list_push(&api->delayed, &t->link);
        return;
    }
    if (err->code || !task_is_tolerated(t)) {
        mem_auto char *why = err->code ? mem_strdup(err->text) : api_rejection(t);
        api_fail(api, E_IO, "%s %.*s: %s", t->method, (int)strcspn(t->path.data, "?"), t->path.data,
                 why);
    }
    task_advance(t);
    job_fill(job);
}

static void task_send(struct api_task *t)
{
    static const struct http_call_events events = {task_status, task_body, task_done};
    struct api_client *api = t->job->api;
    t->status = 0;
    buf_clear(&t->response);
    buf_clear(&api->headers);
    buf_printf(&api->headers, "%sUser-Agent: logship-bench\r\nContent-Type: %s\r\n",
               api->target->credentials, t->content_type);
    list_push(&api->sent, &t->link);
    t->call = http_call(t->client, t->method, t->path.data, api->headers.data, t->body.data,
                        t->body.len, API_SILENCE_MS, &events, t);
}

static bool job_is_due(struct api_job *job)
{
    if (job->api->err.code || job->started >= job->count || list_empty(&job->link)) return false;
    if (job->started - job->finished >= (job->parallel ? job->parallel : 1)) return false;
    double elapsed_s = (double)(uv_hrtime() - job->start_ns) / 1e9;
    if (job->per_s > 0 && (double)(job->started + 1) > elapsed_s * job->per_s) return false;
    return !job->may_start || job->may_start(job);
}

static void job_fill(struct api_job *job)
{
    struct api_client *api = job->api;
    while (job_is_due(job)) {
        struct list *idle = list_shift(&api->idle);
        struct api_task *t =
            idle ? container_of(idle, struct api_task, link) : mem_new(struct api_task);
        if (!idle) t->client = bench_connect(&api->loop, api->target);
        t->job = job;
        t->index = job->started++;
        t->stage = 0;
        t->status = 0;
        buf_clear(&t->name);
        api->running++;
        task_advance(t);
    }
}

static void api_tick(uv_timer_t *timer)
{
    struct api_client *api = container_of(timer, struct api_client, tick);
    list_each_safe(it, &api->delayed)
    {
        struct api_task *t = container_of(it, struct api_task, link);
        if (t->retry_ms > uv_now(&api->loop) && !api->err.code) continue;
        list_remove(it);
        (api->err.code ? task_advance : task_send)(t);
    }
}

int api_turn(struct api_client *api)
{
    uv_run(&api->loop, UV_RUN_ONCE);
    if (bench_interrupts > api->interrupts) {
        api->interrupts = bench_interrupts;
        api_fail(api, E_CLOSED, "interrupted");
        /* The first signal lets requests finish, so that the cleanup knows what they have created. */
        if (api->interrupts > 1)
            list_each(it, &api->sent)
                http_call_cancel(container_of(it, struct api_task, link)->call);
    }
    list_each(it, &api->jobs) job_fill(container_of(it, struct api_job, link));
    return api->err.code;
}

void api_begin_cleanup(struct api_client *api)
{
    api->err.code = 0;
    if (!api->interrupts) api->interrupts = 1;
}

void api_job_start(struct api_client *api, struct api_job *job)
{
    job->api = api;
    job->started = job->finished = 0;
    job->start_ns = uv_hrtime();
    uv_update_time(&api->loop);
    list_push(&api->jobs, &job->link);
    job_fill(job);
}

void api_stop_jobs(struct api_client *api)
{
    while (list_shift(&api->jobs)) continue;
    while (api->running) api_turn(api);
}

int api_job_run(struct api_client *api, struct api_job *job)
{
    api_job_start(api, job);
    while (!api->err.code && job->finished < job->count) api_turn(api);
    if (api->err.code) api_stop_jobs(api);
    list_remove(&job->link);
    return api->err.code;
}

struct single_call {
    const char *method, *path;
    struct record_field body;
    struct buf *out;
    int status;
};

static void single_call_next(struct api_task *t)
{
    struct single_call *call = t->job->owner;
    call->status = t->status;
    if (!t->stage)
        api_request(t, call->method, TOLERATE_REJECTION, call->body, "%s", call->path);
    else if (t->response.len)
        json_parse(t->response.data, t->response.len, call->out, NULL);
}

int api_call(struct api_client *api, const char *method, const char *path, struct record_field body,
             struct buf *out)
{
    struct single_call call = {.method = method, .path = path, .body = body, .out = out};
    struct api_job job = {.next = single_call_next, .owner = &call, .count = 1};
    buf_clear(out);
    int rc = api_job_run(api, &job);
    return rc ? rc : call.status;
}

void api_open(struct api_client *api, const struct bench_target *target)
{
    *api = (struct api_client){.target = target};
    list_init(&api->jobs);
    list_init(&api->idle);
    list_init(&api->sent);
    list_init(&api->delayed);
    uv_loop_init(&api->loop);
    uv_timer_init(&api->loop, &api->tick);
    uv_timer_start(&api->tick, api_tick, API_TICK_MS, API_TICK_MS);
}

void api_close(struct api_client *api)
{
    api_stop_jobs(api);
    list_each_safe(it, &api->idle)
    {
        struct api_task *t = container_of(it, struct api_task, link);
        http_client_close(t->client);
        buf_free(&t->name);
        buf_free(&t->path);
        buf_free(&t->body);
        buf_free(&t->response);
        mem_free(t);
    }
    uv_close((uv_handle_t *)&api->tick, NULL);
    uv_run(&api->loop, UV_RUN_DEFAULT);
    uv_loop_close(&api->loop);
    buf_free(&api->headers);
    record_list_free(&api->warnings);
}
