#include "client/concurrent/api_jobs.h"

#include "client/retry.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

enum {
    API_SILENCE_MS = 5 * 60 * 1000, /* Deleting a large collection takes Kubernetes minutes. */
    API_RETRIES_MAX = 20,
    API_RESPONSE_MAX = 64 << 20,
};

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
    buf_clear(&t->body);
    if (body.type != RECORD_ABSENT) record_write_json(&t->body, body);
}

char *api_rejection(const struct api_task *t)
{
    return api_status_text(t->status, buf_str(&t->response));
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
    list_push(api->idle.next, &t->channel.link);
}

static void task_body(struct api_channel *c, struct str bytes)
{
    struct api_task *t = container_of(c, struct api_task, channel);
    if (t->job->drops_responses && c->status / 100 == 2) return;
    if (t->response.len < API_RESPONSE_MAX) buf_append(&t->response, bytes.p, bytes.n);
}

static bool task_is_tolerated(const struct api_task *t)
{
    return t->status / 100 == 2 || (t->status / 100 == 4 && t->tolerance & TOLERATE_REJECTION) ||
           (t->status == 404 && t->tolerance & TOLERATE_MISSING) ||
           (t->status == 409 && t->tolerance & TOLERATE_CONFLICT);
}

/* Every request of a task is idempotent, because it names its object. Besides what a session would repeat, a task
 * repeats internal errors, which an overloaded server reports, so that one of them does not end a long job. */
static bool task_may_retry(const struct api_task *t, int error)
{
    if (t->job->api->err.code || t->retries == API_RETRIES_MAX) return false;
    if ((error && t->channel.is_multiplexed) || (error == E_TIMEOUT && t->retries)) return false;
    const struct retry_attempt attempt = {
        .is_idempotent = true, .error = error, .status = t->status};
    return retry_decide(&attempt) != RETRY_NEVER || t->status >= 500 ||
           (t->status == 404 && t->tolerance & RETRY_MISSING);
}

static void task_done(struct api_channel *c, const struct error *err)
{
    struct api_task *t = container_of(c, struct api_task, channel);
    struct api_job *job = t->job;
    struct api_client *api = job->api;
    t->status = c->status;
    /* After a request with an unknown outcome, a conflict means that it has succeeded. */
    if (err->code || t->status >= 500) t->tolerance |= TOLERATE_CONFLICT;
    if (task_may_retry(t, err->code)) {
        api_channel_retry(c, ++t->retries);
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
    const char *headers = strcmp(t->method, "PATCH")
                              ? "Content-Type: application/json\r\n"
                              : "Content-Type: application/merge-patch+json\r\n";
    if (t->job->prefers_protobuf && !strcmp(t->method, "GET"))
        headers = "Accept: application/vnd.kubernetes.protobuf, application/json\r\n";
    t->status = 0;
    buf_clear(&t->response);
    api_channel_send(
        &t->channel,
        (struct http2_call_request){t->method, t->path.data, headers, buf_str(&t->body)},
        API_SILENCE_MS);
}

static void task_resend(struct api_channel *c)
{
    (c->api->err.code ? task_advance : task_send)(container_of(c, struct api_task, channel));
}

static bool job_is_due(struct api_job *job)
{
    if (job->api->err.code || job->started >= job->count || list_empty(&job->link)) return false;
    if (job->started - job->finished >= (job->parallel ? job->parallel : 1)) return false;
    if (job->per_s > 0 &&
        (double)(job->started + 1) > (double)(uv_hrtime() - job->start_ns) / 1e9 * job->per_s)
        return false;
    return !job->may_start || job->may_start(job);
}

static void job_fill(struct api_job *job)
{
    struct api_client *api = job->api;
    while (job_is_due(job)) {
        struct list *idle = list_shift(&api->idle);
        struct api_task *t =
            idle ? container_of(idle, struct api_task, channel.link) : mem_new(struct api_task);
        if (!idle)
            t->channel = (struct api_channel){
                .api = api, .body = task_body, .done = task_done, .resend = task_resend};
        t->channel.is_multiplexed = job->is_multiplexed;
        t->job = job;
        t->index = job->started++;
        t->stage = 0;
        t->status = 0;
        buf_clear(&t->name);
        api->running++;
        task_advance(t);
    }
}

void api_fill_jobs(struct api_client *api)
{
    list_each(it, &api->jobs) job_fill(container_of(it, struct api_job, link));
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
    struct error err = {0};
    call->status = t->status;
    if (!t->stage)
        api_request(t, call->method, TOLERATE_REJECTION, call->body, "%s", call->path);
    else if (call->out && json_parse_response(buf_str(&t->response), call->out, &err) &&
             t->status / 100 == 2)
        api_fail(t->job->api, err.code, "cannot read the response to %s %s: %s", call->method,
                 call->path, err.text);
}

int api_call(struct api_client *api, const char *method, const char *path, struct record_field body,
             struct buf *out)
{
    struct single_call call = {.method = method, .path = path, .body = body, .out = out};
    struct api_job job = {
        .next = single_call_next, .owner = &call, .count = 1, .drops_responses = !out};
    if (out) buf_clear(out);
    int rc = api_job_run(api, &job);
    return rc ? rc : call.status;
}

int api_fetch(struct api_client *api, const char *path, struct buf *out)
{
    int status = api_call(api, "GET", path, FIELD_NONE, out);
    if (status == 200) return 0;
    return api_fail(api, E_DENIED, "GET %.*s: HTTP status %d: %.*s", (int)strcspn(path, "?"), path,
                    status, STR_ARGS(mp_str(mp_get(mp_read_buf(out), "message"))));
}

void api_free_tasks(struct api_client *api)
{
    list_each_safe(it, &api->idle)
    {
        struct api_task *t = container_of(it, struct api_task, channel.link);
        if (t->channel.client) http_client_close(t->channel.client);
        buf_free(&t->name);
        buf_free(&t->path);
        buf_free(&t->body);
        buf_free(&t->response);
        mem_free(t);
    }
}
