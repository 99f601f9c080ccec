#include "setup/backup/backup_take.h"

#include "base/buf.h"
#include "base/str.h"
#include "history/backup/backup_writer.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <uv.h>

enum { SILENCE_MS = 60 * 1000, REFUSAL_MAX = 4096 };

struct backup_stream {
    struct backup_writer *to;
    int http;
    struct buf refusal; /* The response body, if the HTTP status is not 200. */
    /* The backup writer's first error, or otherwise the result of the finished HTTP call. */
    int status;
    struct error err;
};

static void stream_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct backup_stream *)http_call_data(c))->http = status;
}

static void stream_body(struct http_call *c, const void *bytes, size_t n)
{
    struct backup_stream *s = http_call_data(c);
    if (s->http != 200) {
        if (s->refusal.len + n <= REFUSAL_MAX) buf_append(&s->refusal, bytes, n);
    } else if (!s->status && (s->status = backup_writer_write(s->to, bytes, n, &s->err))) {
        http_call_cancel(c);
    }
}

static void stream_done(struct http_call *c, const struct error *err)
{
    struct backup_stream *s = http_call_data(c);
    if (!s->status) s->err = *err;
    if (!s->status) s->status = err->code;
    uv_stop(uv_default_loop());
}

static int stream_refused(const struct backup_stream *s, const char *server, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    struct str why = {0};
    if (!json_parse(s->refusal.data, s->refusal.len, &packed, NULL))
        why = mp_str(mp_get(mp_read_buf(&packed), "message"));
    if (!why.n) why = str_of("no reason was given");
    if (s->http == 401)
        why = str_of("the client certificate has expired, or is of another cluster");
    return error_set(err, s->http == 403 || s->http == 401 ? E_DENIED : E_INVALID,
                     "%s refuses with HTTP status %d: %.*s%s", server, s->http, STR_ARGS(why),
                     s->http == 404 ? " (builds before this one cannot make a backup)" : "");
}

int backup_from_server(const struct backup_server *from, const char *since,
                       struct backup_writer *to, struct error *err)
{
    static const struct http_call_events events = {stream_status, stream_body, stream_done};
    const char *server = from->url;
    buf_auto struct buf target = BUF_INIT;
    buf_printf(&target, "%s/logship/backup", from->prefix);
    if (since) buf_puts(&target, "?since=");
    if (since) http_put_escaped(str_of(since), "", &target);
    struct backup_stream s = {.to = to};
    struct http_client *hc = http_client_new(uv_default_loop(), from->address, from->tls);
    if (from->tls_name) http_client_set_tls_name(hc, from->tls_name);
    http_call(hc, "GET", target.data, from->headers, NULL, 0, SILENCE_MS, &events, &s);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    int rc = s.status;
    if (rc)
        error_set(err, rc, "%s: %s", server, s.err.text);
    else if (s.http != 200)
        rc = stream_refused(&s, server, err);
    buf_free(&s.refusal);
    return rc;
}
