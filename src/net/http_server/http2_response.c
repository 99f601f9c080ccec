/* Turns responses into HTTP/2 frames. */
#include "net/http_server/http2.h"

#include "base/wipe.h"

#include <ctype.h>
#include <stdio.h>

enum { SPARE_MAX = 16 * 1024 };

/* The header fields of a response. Their strings are not copied, and must stay valid until the response is
 * submitted. */
struct fields {
    nghttp2_nv *items;
    size_t count, cap;
};

static void put(struct fields *f, struct str name, struct str value)
{
    mem_grow(f->items, f->count, f->cap, 16);
    f->items[f->count++] = (nghttp2_nv){.name = (uint8_t *)name.p,
                                        .namelen = name.n,
                                        .value = (uint8_t *)value.p,
                                        .valuelen = value.n};
}

/* Adds header lines of the form "Name: value\r\n". HTTP/2 requires lowercase names and forbids connection-specific
 * headers, so names are converted in place and those headers are dropped. */
static void put_lines(struct fields *f, char *lines)
{
    for (char *end; (end = strstr(lines, "\r\n")); lines = end + 2) {
        char *colon = memchr(lines, ':', (size_t)(end - lines));
        if (!colon) continue;
        for (char *c = lines; c < colon; c++) *c = (char)tolower((unsigned char)*c);
        struct str name = {lines, (size_t)(colon - lines)}, value = {colon + 1, 0};
        while (value.p < end && *value.p == ' ') value.p++;
        value.n = (size_t)(end - value.p);
        if (!str_is(name, "connection") && !str_is(name, "transfer-encoding")) put(f, name, value);
    }
}

/* Discards the bytes that have already been sent. Otherwise the buffer would grow forever for a client that always lags
 * slightly and never empties it. */
static void drop_taken(struct http2_stream *st)
{
    buf_consume(&st->out, st->out_at);
    st->out_at = 0;
}

/* The callback through which nghttp2 fetches the unsent part of the response body. */
static ssize_t read_body(nghttp2_session *frames, int32_t id, uint8_t *to, size_t most,
                         uint32_t *flags, nghttp2_data_source *source, void *user)
{
    (void)frames, (void)id;
    struct http2 *h = user;
    struct http2_stream *st = source->ptr;
    size_t n = st->out.len - st->out_at;
    if (n > most) n = most;
    if (n) memcpy(to, st->out.data + st->out_at, n);
    st->out_at += n;
    if (st->out_at < st->out.len) {
        st->moved_ms = http2_now(h);
        if (st->out_at > SPARE_MAX && st->out_at > st->out.len / 2) drop_taken(st);
        return (ssize_t)n;
    }
    buf_wipe(&st->out);
    if (st->out.cap > SPARE_MAX) buf_free(&st->out);
    st->out_at = 0;
    http2_expect_progress(st, false);
    if (st->ended) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    } else if (list_empty(&st->due)) {
        list_push(&h->due, &st->due);
    }
    if (n || st->ended) return (ssize_t)n;
    /* This error makes nghttp2 reset the stream. */
    if (st->broken) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    st->paused = true;
    return NGHTTP2_ERR_DEFERRED;
}

static void submit(struct http_exchange *x, const struct http_head *head, const uint64_t *length,
                   bool has_body)
{
    struct http2_stream *st = x->stream;
    struct http2 *h = st->connection;
    struct fields f = {0};
    char status[8], number[24];
    mem_auto char *lines = x->added_headers
                               ? mem_printf("%s%s", str_not_null(head->headers), x->added_headers)
                               : mem_strdup(str_not_null(head->headers));
    x->status = head->status;
    snprintf(status, sizeof status, "%d", head->status);
    put(&f, STR(":status"), str_of(status));
    put(&f, STR("date"), str_of(http_date(x->session->server)));
    if (head->content_type) put(&f, STR("content-type"), str_of(head->content_type));
    if (length) {
        snprintf(number, sizeof number, "%llu", (unsigned long long)*length);
        put(&f, STR("content-length"), str_of(number));
    }
    put_lines(&f, lines);
    nghttp2_data_provider body = {.source.ptr = st, .read_callback = read_body};
    nghttp2_submit_response(h->frames, st->id, f.items, f.count, has_body ? &body : NULL);
    mem_free(f.items);
    http2_wake(h);
}

static void append(struct http2_stream *st, const void *bytes, size_t n)
{
    if (!n) return;
    if (!st->out.len) http2_expect_progress(st, true);
    buf_append(&st->out, bytes, n);
}

static void resume(struct http2_stream *st)
{
    if (st->paused) nghttp2_session_resume_data(st->connection->frames, st->id);
    st->paused = false;
    http2_wake(st->connection);
}

void http2_reply(struct http_exchange *x, const struct http_head *head, const void *body, size_t n)
{
    bool has_body = n && !x->is_head && !http_has_no_body(head->status);
    uint64_t length = n;
    x->stage = HTTP_RESPONDED;
    x->stream->ended = true;
    if (has_body) append(x->stream, body, n);
    submit(x, head, http_has_no_body(head->status) ? NULL : &length, has_body);
}

void http2_stream_begin(struct http_exchange *x, const struct http_head *head,
                        const uint64_t *length)
{
    struct http2_stream *st = x->stream;
    x->stage = HTTP_STREAMING;
    submit(x, head, length, !x->is_head && !http_has_no_body(head->status));
    if (list_empty(&st->due)) list_push(&st->connection->due, &st->due);
}

size_t http2_queued(const struct http_exchange *x)
{
    return x->stream->out.len - x->stream->out_at;
}

size_t http2_stream_write(struct http_exchange *x, const void *bytes, size_t n)
{
    if (x->is_head) return 0;
    append(x->stream, bytes, n);
    resume(x->stream);
    return http2_queued(x);
}

void http2_stream_end(struct http_exchange *x)
{
    x->stage = HTTP_RESPONDED;
    x->stream->ended = true;
    resume(x->stream);
}

void http2_stream_break(struct http_exchange *x)
{
    x->stage = HTTP_RESPONDED;
    x->stream->broken = true;
    resume(x->stream);
}

void http2_abort(struct http_exchange *x)
{
    struct http2_stream *st = x->stream;
    nghttp2_submit_rst_stream(st->connection->frames, NGHTTP2_FLAG_NONE, st->id,
                              NGHTTP2_INTERNAL_ERROR);
    http2_wake(st->connection);
}
