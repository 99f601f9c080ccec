#include "bench/bench_log.h"

#include "base/mem.h"
#include "bench/bench_stream.h"
#include "bench/builtin/builtin.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <uv.h>

enum { LOG_ASK_MS = 30 * 1000, LOG_STATUS_MAX = 1 << 20 };

struct log_meter {
    uv_loop_t loop;
    /* The connection stays open, because the log would keep growing during a second handshake. */
    struct http_client *client;
    const char *credentials;
    struct buf answer;
    bool good, done;
    struct log_growth start;
};

static void meter_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct log_meter *)http_call_data(c))->good = status == 200;
}

static void meter_body(struct http_call *c, const void *bytes, size_t n)
{
    struct log_meter *m = http_call_data(c);
    buf_append(&m->answer, bytes, n);
    if (m->answer.len > LOG_STATUS_MAX) http_call_cancel(c);
}

static void meter_done(struct http_call *c, const struct error *err)
{
    struct log_meter *m = http_call_data(c);
    m->good &= !err->code;
    m->done = true;
}

/* Returns the totals since the start of the log, or zeros if they are unavailable. */
static struct log_growth meter_read(struct log_meter *m)
{
    static const struct http_call_events events = {meter_status, meter_body, meter_done};
    buf_auto struct buf packed = BUF_INIT;
    buf_clear(&m->answer);
    m->good = m->done = false;
    uv_update_time(&m->loop);
    http_call(m->client, "GET", "/logship/status", m->credentials, NULL, 0, LOG_ASK_MS, &events, m);
    while (!m->done) uv_run(&m->loop, UV_RUN_ONCE);
    if (!m->good || !m->answer.len || json_parse(m->answer.data, m->answer.len, &packed, NULL))
        return (struct log_growth){0};
    struct mp status = mp_read_buf(&packed);
    return (struct log_growth){.entries = (uint64_t)mp_i64(mp_get(status, "appliedIndex"), 0),
                               .events = (uint64_t)mp_i64(mp_get(status, "revision"), 0)};
}

struct log_meter *log_meter_start(const struct bench_target *t)
{
    struct log_meter *m = mem_new(struct log_meter);
    uv_loop_init(&m->loop);
    m->client = bench_connect(&m->loop, t);
    m->credentials = t->credentials;
    m->start = meter_read(m);
    return m;
}

struct log_growth log_meter_stop(struct log_meter *m)
{
    struct log_growth start = m->start, end = start.entries ? meter_read(m) : start;
    http_client_close(m->client);
    uv_run(&m->loop, UV_RUN_DEFAULT);
    uv_loop_close(&m->loop);
    buf_free(&m->answer);
    mem_free(m);
    if (end.entries <= start.entries || end.events <= start.events) return (struct log_growth){0};
    return (struct log_growth){end.entries - start.entries, end.events - start.events};
}
