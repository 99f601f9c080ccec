#include "master/audit/audit_webhook.h"

#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "proto/record/record.h"

#include <uv.h>

enum {
    BATCH_MAX = 400,
    BATCH_WAIT_MS = 30 * 1000,
    BUFFER_MAX = 10000,
    BUFFER_BYTES = 64 << 20,
    ANSWER_MS = 10 * 1000,
    RETRY_MAX_MS = 30 * 1000,
};

struct webhook {
    struct audit_worker worker;
    struct audit_webhook_options options;
    char *headers;
    uv_loop_t loop; /* The event loop of the worker thread. */
    struct http_client *client;
    /* The HTTP status and the error of the current request. */
    int status;
    struct error err;
};

void audit_put_list(struct str lines, struct buf *json)
{
    record_list_auto struct record_list items = {0};
    for (struct str line; lines.n && str_split(&lines, '\n', &line);)
        record_list_add_json(&items, FIELD_JSON(NULL, line));
    record_write_json(json, RECORD(FIELD_TEXT("kind", "EventList"),
                                   FIELD_TEXT("apiVersion", "audit.k8s.io/v1"),
                                   FIELD_MAP("metadata", FIELD_NONE), FIELD_LIST("items", &items)));
}

static void on_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct webhook *)http_call_data(c))->status = status;
}

static void on_done(struct http_call *c, const struct error *err)
{
    struct webhook *w = http_call_data(c);
    w->err = *err;
    uv_stop(&w->loop);
}

/* Posts one batch and waits for the response. Returns 0 if the server responded, whatever the HTTP status. */
static int post(struct webhook *w, struct str lines, struct error *err)
{
    static const struct http_call_events events = {.status = on_status, .done = on_done};
    buf_auto struct buf body = BUF_INIT;
    audit_put_list(lines, &body);
    w->status = 0;
    http_call(w->client, "POST", w->options.target, w->headers, body.data, body.len, ANSWER_MS,
              &events, w);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    if (!w->err.code) return 0;
    return error_set(err, w->err.code, "the audit webhook at %s does not answer: %s",
                     w->options.address, w->err.text);
}

/* Returns the first `batch_max` lines, or all of them if there are fewer. */
static struct str next_batch(struct str lines, size_t batch_max)
{
    const char *end = lines.p;
    for (size_t i = 0; i < batch_max && end < lines.p + lines.n; i++)
        end = (const char *)memchr(end, '\n', (size_t)(lines.p + lines.n - end)) + 1;
    return (struct str){lines.p, (size_t)(end - lines.p)};
}

/* Returns whether this HTTP status may be temporary, so that the batch is worth retrying. */
static bool may_pass(int status)
{
    return status >= 500 || status == 429 || status == 408 || status == 401 || status == 403;
}

static int deliver(struct audit_worker *worker, struct str lines, size_t *at, struct error *err)
{
    struct webhook *w = container_of(worker, struct webhook, worker);
    while (*at < lines.n) {
        struct str batch =
            next_batch((struct str){lines.p + *at, lines.n - *at}, w->options.batch_max);
        int rc = post(w, batch, err);
        if (rc) return rc;
        if (may_pass(w->status))
            return error_set(err, E_BUSY, "the audit webhook at %s answers with %d",
                             w->options.address, w->status);
        if (w->status >= 300) {
            mem_auto char *reason = mem_printf("the audit webhook at %s refuses them with %d",
                                               w->options.address, w->status);
            audit_worker_refused(worker, audit_count_lines(batch), reason);
        } else {
            audit_worker_accepted(worker);
        }
        *at += batch.n;
    }
    return 0;
}

struct audit_worker *audit_webhook_start(const struct audit_webhook_options *o)
{
    struct webhook *w = mem_new(struct webhook);
    w->options = *o;
    if (!o->batch_max) w->options.batch_max = BATCH_MAX;
    w->headers = mem_printf("Content-Type: application/json\r\n%s", o->headers ? o->headers : "");
    uv_loop_init(&w->loop);
    w->client = http_client_new(&w->loop, o->address, o->tls);
    if (o->tls_name) http_client_set_tls_name(w->client, o->tls_name);
    w->worker.backend.plugin = "webhook";
    w->worker.gather_events = w->options.batch_max;
    w->worker.gather_ms = o->batch_wait_ms ? o->batch_wait_ms : BATCH_WAIT_MS;
    w->worker.retry_max_ms = RETRY_MAX_MS;
    w->worker.deliver = deliver;
    audit_worker_start(&w->worker, BUFFER_BYTES, o->buffer_max ? o->buffer_max : BUFFER_MAX);
    return &w->worker;
}
