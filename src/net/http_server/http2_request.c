/* Turns HTTP/2 frames into requests, and applies the same checks and limits as for HTTP/1.1. nghttp2 has already
 * rejected malformed names, values and lengths. */
#include "net/http_server/http2.h"

static struct http2_stream *stream_of(nghttp2_session *frames, int32_t id)
{
    return nghttp2_session_get_stream_user_data(frames, id);
}

/* Counts the request's memory toward the server-wide limit for incomplete requests. Returns 0, or the status with which
 * to reject the request. */
static int count_received(struct http2_stream *st)
{
    struct http2 *h = st->connection;
    size_t bytes = st->x->head.cap + st->x->body.cap;
    h->received += bytes - st->received;
    st->received = bytes;
    return http_incomplete_set(h->session, h->received);
}

/* Stops counting the memory of a request that is complete, rejected or closed, and stops its read timeout. */
static void stop_counting(struct http2_stream *st)
{
    struct http2 *h = st->connection;
    h->received -= st->received;
    st->received = 0;
    http2_expect_progress(st, false);
    if (h->received)
        (void)http_incomplete_set(h->session, h->received);
    else
        http_incomplete_end(h->session);
}

void http2_refuse(struct http_exchange *x, int status)
{
    struct http2_stream *st = x->stream;
    if (st->refused) return;
    st->refused = true;
    stop_counting(st);
    mem_auto char *body = http_refusal_body(&status);
    struct http_head head = {.status = status,
                             .content_type = "application/json",
                             .headers = status == 503 ? "Retry-After: 1\r\n" : NULL};
    x->stage = HTTP_HANDLING;
    http2_reply(x, &head, body, strlen(body));
}

int http2_on_begin_headers(nghttp2_session *frames, const nghttp2_frame *frame, void *user)
{
    struct http2 *h = user;
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    /* The GOAWAY frame, which may still be queued, tells the client that it can retry this request elsewhere. */
    if (h->going_away) return 0;
    struct http2_stream *st = mem_new(struct http2_stream);
    st->connection = h;
    st->id = frame->hd.stream_id;
    st->x = http_exchange_new(h->session);
    st->x->stream = st;
    st->x->keep_alive = true;
    list_init(&st->due);
    list_push(&h->streams, &st->link);
    h->stream_count++;
    if (list_empty(&h->session->incomplete)) http_incomplete_begin(h->session);
    http2_expect_progress(st, true);
    nghttp2_session_set_stream_user_data(frames, st->id, st);
    return 0;
}

static int read_pseudo_header(struct http2_stream *st, struct str name, struct str value)
{
    struct http_exchange *x = st->x;
    if (str_is(name, ":method")) {
        x->method = http1_method(value);
        return x->method ? 0 : 405;
    }
    if (str_is(name, ":path")) return http_add_target(x, value.p, value.n);
    if (str_is(name, ":authority")) {
        char *copy = http_alloc(x, value.n + 1);
        memcpy(copy, value.p, value.n);
        st->authority = (struct str){copy, value.n};
    }
    return 0;
}

int http2_on_header(nghttp2_session *frames, const nghttp2_frame *frame, const uint8_t *name,
                    size_t name_n, const uint8_t *value, size_t value_n, uint8_t flags, void *user)
{
    (void)flags, (void)user;
    struct http2_stream *st = stream_of(frames, frame->hd.stream_id);
    struct str key = {(const char *)name, name_n}, text = {(const char *)value, value_n};
    /* Ignore trailers, and the headers of unknown or rejected streams. */
    if (!st || st->refused || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    int status =
        str_starts(key, ":") ? read_pseudo_header(st, key, text) : http_add_field(st->x, key, text);
    if (!status) status = count_received(st);
    if (status) http2_refuse(st->x, status);
    return 0;
}

/* Merges all cookie headers into one. Over HTTP/2, browsers send each cookie in a separate header, which an HTTP/1.1
 * server behind the proxy might not understand. */
static void join_cookies(struct http_exchange *x)
{
    buf_auto struct buf all = BUF_INIT;
    unsigned count = 0;
    for (unsigned i = 0; i < x->field_count; i++) {
        if (!http_text_is(http_field_name(x, i), "cookie")) continue;
        struct str value = http_field_value(x, i);
        if (count++) buf_puts(&all, "; ");
        buf_append(&all, value.p, value.n);
    }
    if (count > 1) http_replace_header(x, "cookie", buf_str(&all));
}

static int answer_expectation(struct http2_stream *st, bool has_body)
{
    const nghttp2_nv go_on = {(uint8_t *)":status", (uint8_t *)"100", 7, 3, NGHTTP2_NV_FLAG_NONE};
    int status = http_expectation(st->x, has_body);
    if (status != 100) return status;
    nghttp2_submit_headers(st->connection->frames, NGHTTP2_FLAG_NONE, st->id, NULL, &go_on, 1,
                           NULL);
    return 0;
}

static int check_head(struct http2_stream *st, bool has_body)
{
    struct http_exchange *x = st->x;
    const struct http_server_options *o = &st->connection->session->server->options;
    uint64_t length = 0;
    if (st->authority.n && !http_header(x, "host").p) {
        int status = http_add_field(x, STR("host"), st->authority);
        if (status) return status;
    }
    join_cookies(x);
    x->is_head = str_is(str_of(x->method), "HEAD");
    if (!x->target_n || str_is(str_of(x->method), "CONNECT")) return 501;
    int status = http_parse_target(x);
    if (!status && has_body && o->admit) status = o->admit(o->ctx, x);
    struct str given = http_header(x, "content-length");
    if (!status && given.n && !str_to_u64(given, &length)) status = 413;
    if (!status && length > o->body_max) status = http_upload_begin(x);
    return status ? status : answer_expectation(st, has_body);
}

static void dispatch(struct http2_stream *st)
{
    const struct http_server_options *o = &st->connection->session->server->options;
    stop_counting(st);
    st->x->stage = HTTP_HANDLING;
    o->handle(o->ctx, st->x);
}

/* The connection's window is always reopened, so that a stalled upload does not stop the other streams. */
int http2_on_data(nghttp2_session *frames, uint8_t flags, int32_t id, const uint8_t *bytes,
                  size_t n, void *user)
{
    (void)flags, (void)user;
    struct http2_stream *st = stream_of(frames, id);
    nghttp2_session_consume_connection(frames, n);
    if (st && st->x->is_upload)
        st->withheld += n;
    else
        nghttp2_session_consume_stream(frames, id, n);
    if (!st || st->refused) return 0;
    struct http_exchange *x = st->x;
    int status = x->body.len + n > x->session->server->options.body_max ? http_upload_begin(x) : 0;
    if (!status) buf_append(&x->body, bytes, n);
    if (!status && !x->is_upload) status = count_received(st);
    if (status) http2_refuse(x, status);
    return 0;
}

void http2_upload_resume(struct http2_stream *st)
{
    if (!st->withheld) return;
    nghttp2_session_consume_stream(st->connection->frames, st->id, st->withheld);
    st->withheld = 0;
    http2_wake(st->connection);
}

int http2_on_frame(nghttp2_session *frames, const nghttp2_frame *frame, void *user)
{
    (void)user;
    bool headers = frame->hd.type == NGHTTP2_HEADERS;
    struct http2_stream *st =
        headers || frame->hd.type == NGHTTP2_DATA ? stream_of(frames, frame->hd.stream_id) : NULL;
    if (!st || st->refused) return 0;
    bool complete = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    int status =
        headers && frame->headers.cat == NGHTTP2_HCAT_REQUEST ? check_head(st, !complete) : 0;
    st->x->upload_complete = st->x->is_upload && complete;
    if (status)
        http2_refuse(st->x, status);
    else if (st->x->stage != HTTP_READING)
        http_upload_notify(st->x);
    else if (complete || st->x->is_upload)
        dispatch(st);
    return 0;
}

/* If the response ends before the request does, the stream is reset, because the rest of the request is no longer
 * needed. */
int http2_on_frame_sent(nghttp2_session *frames, const nghttp2_frame *frame, void *user)
{
    (void)user;
    bool ends = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    if (ends && nghttp2_session_get_stream_remote_close(frames, frame->hd.stream_id) == 0)
        nghttp2_submit_rst_stream(frames, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    return 0;
}

int http2_on_stream_closed(nghttp2_session *frames, int32_t id, uint32_t code, void *user)
{
    (void)code;
    struct http2 *h = user;
    struct http2_stream *st = stream_of(frames, id);
    if (!st) return 0;
    if (st->x->stage == HTTP_READING) stop_counting(st);
    http2_expect_progress(st, false);
    list_remove(&st->link);
    list_remove(&st->due);
    h->stream_count--;
    http_exchange_free(st->x);
    buf_free(&st->out);
    mem_free(st);
    nghttp2_session_set_stream_user_data(frames, id, NULL);
    return 0;
}
