#include "net/http_client/http2_client.h"

#include "base/list.h"
#include "base/mem.h"
#include "net/conn/conn.h"
#include "net/http_client/http_client_internal.h"
#include "net/tls/tls_internal.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    HTTP2_CONNECT_MS = 30 * 1000,
    /* The flow control windows for one call and for the whole connection. They are large so that a watch never has to
     * wait for a window update. */
    HTTP2_CALL_WINDOW = 4 << 20,
    HTTP2_CLIENT_WINDOW = 1 << 30,
};

struct http2_client {
    /* The connection, or NULL after it has closed. `reason` then says why. */
    struct conn *conn;
    struct error reason;
    nghttp2_session *frames;
    char *address;
    struct list calls;
    bool open, closing;
};

struct http2_call {
    struct list link;
    const struct http2_call_events *events;
    void *data;
    int32_t id;
    bool complete;
    size_t sent, size;
    char body[];
};

static void http2_call_end(struct http2_call *call, const struct error *err)
{
    list_remove(&call->link);
    call->events->done(call->data, err);
    mem_free(call);
}

/* --- nghttp2 callbacks; nghttp2 has already validated the form and order of frames and headers --- */

static int response_on_header(nghttp2_session *frames, const nghttp2_frame *frame,
                              const uint8_t *name, size_t name_n, const uint8_t *value,
                              size_t value_n, uint8_t flags, void *client)
{
    (void)value_n, (void)flags, (void)client;
    struct http2_call *call = nghttp2_session_get_stream_user_data(frames, frame->hd.stream_id);
    if (!call || !str_is((struct str){(const char *)name, name_n}, ":status")) return 0;
    /* nghttp2 guarantees three digits followed by a NUL byte. */
    int status = (int)strtol((const char *)value, NULL, 10);
    if (status >= 200) call->events->status(call->data, status);
    return 0;
}

static int response_on_data(nghttp2_session *frames, uint8_t flags, int32_t id,
                            const uint8_t *bytes, size_t n, void *client)
{
    (void)flags, (void)client;
    struct http2_call *call = nghttp2_session_get_stream_user_data(frames, id);
    if (call && call->events->body) call->events->body(call->data, bytes, n);
    return 0;
}

static int response_on_frame(nghttp2_session *frames, const nghttp2_frame *frame, void *client)
{
    (void)client;
    struct http2_call *call = nghttp2_session_get_stream_user_data(frames, frame->hd.stream_id);
    bool may_end = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    if (call && may_end && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM)) call->complete = true;
    return 0;
}

static int response_on_closed(nghttp2_session *frames, int32_t id, uint32_t code, void *client)
{
    struct http2_call *call = nghttp2_session_get_stream_user_data(frames, id);
    struct error err = {0};
    if (!call) return 0;
    if (!call->complete)
        error_set(&err, E_CLOSED, "%s: HTTP/2: the request was reset (%s)",
                  ((struct http2_client *)client)->address, nghttp2_http2_strerror(code));
    http2_call_end(call, &err);
    return 0;
}

/* --- the connection --- */

static void http2_client_free(struct http2_client *h)
{
    nghttp2_session_del(h->frames);
    mem_free(h->address);
    mem_free(h);
}

/* Schedules connection_on_sent, so that outgoing frames are generated once per loop iteration. */
static void http2_client_wake(struct http2_client *h)
{
    if (h->open) conn_request_sent_event(h->conn);
}

static void http2_client_abort(struct http2_client *h, int code, const char *text)
{
    h->open = false;
    conn_abort(h->conn, code, "%s: %s", h->address, text);
}

static void connection_on_open(struct conn *c)
{
    struct http2_client *h = conn_owner(c);
    h->open = true;
    if (!conn_speaks_http2(c))
        http2_client_abort(h, E_INVALID, "the server does not speak HTTP/2 over TLS");
    http2_client_wake(h);
}

static void connection_on_data(struct conn *c, const char *bytes, size_t n)
{
    struct http2_client *h = conn_owner(c);
    ssize_t used = nghttp2_session_mem_recv(h->frames, (const uint8_t *)bytes, n);
    if (used < 0) http2_client_abort(h, E_CORRUPT, nghttp2_strerror((int)used));
    http2_client_wake(h);
}

static void connection_on_sent(struct conn *c)
{
    struct http2_client *h = conn_owner(c);
    const uint8_t *bytes;
    ssize_t n = 0;
    while (h->open && (n = nghttp2_session_mem_send(h->frames, &bytes)) > 0)
        conn_write(c, bytes, (size_t)n);
    if (!h->open) return;
    if (n < 0)
        http2_client_abort(h, E_CORRUPT, nghttp2_strerror((int)n));
    else if (!nghttp2_session_want_read(h->frames))
        http2_client_abort(h, E_CLOSED, "the HTTP/2 session has ended");
}

static void connection_on_closed(struct conn *c, const struct error *reason)
{
    struct http2_client *h = conn_owner(c);
    h->open = false;
    h->reason = *reason;
    if (!h->reason.code) h->reason.code = E_CLOSED;
    while (!list_empty(&h->calls))
        http2_call_end(container_of(h->calls.next, struct http2_call, link), &h->reason);
    /* Clear this last, because a `done` callback may call http2_client_close, which frees the client if `conn` is
     * NULL. */
    h->conn = NULL;
    if (h->closing) http2_client_free(h);
}

static nghttp2_session *http2_client_frames(struct http2_client *h)
{
    static const nghttp2_settings_entry settings[] = {
        {.settings_id = NGHTTP2_SETTINGS_ENABLE_PUSH, .value = 0},
        {.settings_id = NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, .value = HTTP2_CALL_WINDOW},
    };
    nghttp2_session_callbacks *on;
    nghttp2_session *frames = NULL;
    nghttp2_session_callbacks_new(&on);
    nghttp2_session_callbacks_set_on_header_callback(on, response_on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, response_on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(on, response_on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(on, response_on_closed);
    nghttp2_session_client_new(&frames, on, h);
    nghttp2_session_callbacks_del(on);
    nghttp2_submit_settings(frames, NGHTTP2_FLAG_NONE, settings, COUNT_OF(settings));
    nghttp2_session_set_local_window_size(frames, NGHTTP2_FLAG_NONE, 0, HTTP2_CLIENT_WINDOW);
    return frames;
}

struct http2_client *http2_client_new(struct uv_loop_s *loop, const char *address,
                                      struct tls_config *tls, const char *tls_name,
                                      const struct http_dialer *dialer)
{
    static const struct conn_events events = {.open = connection_on_open,
                                              .data = connection_on_data,
                                              .sent = connection_on_sent,
                                              .closed = connection_on_closed};
    const struct conn_target target = {.address = address,
                                       .tls = tls,
                                       .check_name = tls && tls_checks_server(tls),
                                       .http2 = true,
                                       .tls_name = tls_name,
                                       .handshake_ms = HTTP2_CONNECT_MS};
    struct http2_client *h = mem_new(struct http2_client);
    h->address = mem_strdup(address);
    list_init(&h->calls);
    h->frames = http2_client_frames(h);
    h->conn = dialer ? http_dial(dialer, loop, &target, &events, h)
                     : conn_connect(loop, &target, &events, h);
    return h;
}

void http2_client_close(struct http2_client *h)
{
    h->closing = true;
    if (!h->conn)
        http2_client_free(h);
    else if (!h->reason.code)
        http2_client_abort(h, E_CLOSED, "the client was closed");
}

uint32_t http2_client_calls_max(const struct http2_client *h)
{
    return nghttp2_session_get_remote_settings(h->frames, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

/* --- requests --- */

static ssize_t request_read_body(nghttp2_session *frames, int32_t id, uint8_t *out, size_t n,
                                 uint32_t *flags, nghttp2_data_source *source, void *client)
{
    (void)frames, (void)id, (void)client;
    struct http2_call *call = source->ptr;
    if (n > call->size - call->sent) n = call->size - call->sent;
    memcpy(out, call->body + call->sent, n);
    call->sent += n;
    if (call->sent == call->size) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

/* Appends an nghttp2_nv to `head`. On submission, nghttp2 copies the strings and converts the names to lowercase. */
static void request_add_header(struct buf *head, struct str name, struct str value)
{
    const nghttp2_nv header = {(uint8_t *)name.p, (uint8_t *)value.p, name.n, value.n,
                               NGHTTP2_NV_FLAG_NONE};
    buf_append(head, &header, sizeof header);
}

static int32_t request_submit(struct http2_client *h, const struct http2_call_request *r,
                              struct http2_call *call)
{
    buf_auto struct buf head = BUF_INIT;
    char size[24];
    snprintf(size, sizeof size, "%zu", call->size);
    request_add_header(&head, STR(":method"), str_of(r->method));
    request_add_header(&head, STR(":scheme"), STR("https"));
    request_add_header(&head, STR(":authority"), str_of(h->address));
    request_add_header(&head, STR(":path"), str_of(r->target));
    for (struct str lines = str_of(r->headers), name, value;
         http_header_next(&lines, &name, &value);)
        request_add_header(&head, name, value);
    if (call->size) request_add_header(&head, STR("content-length"), str_of(size));
    const nghttp2_data_provider body = {.source.ptr = call, .read_callback = request_read_body};
    return nghttp2_submit_request(h->frames, NULL, (const void *)head.data,
                                  head.len / sizeof(nghttp2_nv), call->size ? &body : NULL, call);
}

int http2_call(struct http2_client *h, const struct http2_call_request *request,
               const struct http2_call_events *events, void *data, struct error *err)
{
    if (h->reason.code) return error_set(err, h->reason.code, "%s", h->reason.text);
    if (!nghttp2_session_check_request_allowed(h->frames))
        return error_set(err, E_CLOSED, "%s: the connection accepts no more requests", h->address);
    struct http2_call *call = mem_zalloc(sizeof *call + request->body.n);
    call->events = events;
    call->data = data;
    call->size = request->body.n;
    if (call->size) memcpy(call->body, request->body.p, call->size);
    int32_t id = request_submit(h, request, call);
    if (id < 0) {
        mem_free(call);
        return error_set(err, E_IO, "%s: HTTP/2: %s", h->address, nghttp2_strerror(id));
    }
    call->id = id;
    list_push(&h->calls, &call->link);
    http2_client_wake(h);
    return 0;
}

void http2_call_cancel(struct http2_client *h, const void *data)
{
    list_each(it, &h->calls)
    {
        const struct http2_call *call = container_of(it, struct http2_call, link);
        if (call->data == data)
            nghttp2_submit_rst_stream(h->frames, NGHTTP2_FLAG_NONE, call->id, NGHTTP2_CANCEL);
    }
    http2_client_wake(h);
}
