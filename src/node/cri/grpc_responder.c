#include "node/cri/grpc_responder.h"

#include "base/list.h"
#include "node/cri/grpc_wire.h"

enum { SERVED_CALLS_MAX = 32 };

struct grpc_responder {
    nghttp2_session *http;
    struct grpc_service service;
    struct list calls;
};

struct served_call {
    struct list link;
    struct buf path, request, response;
    size_t given; /* The number of bytes of `response` that have been sent. */
};

static void served_free(struct served_call *c)
{
    list_remove(&c->link);
    buf_free(&c->path), buf_free(&c->request), buf_free(&c->response);
    mem_free(c);
}

static int served_on_begin(nghttp2_session *http, const nghttp2_frame *frame, void *user)
{
    struct grpc_responder *r = user;
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    struct served_call *c = mem_new(struct served_call);
    list_push(&r->calls, &c->link);
    return nghttp2_session_set_stream_user_data(http, frame->hd.stream_id, c);
}

static int served_on_header(nghttp2_session *http, const nghttp2_frame *frame, const uint8_t *name,
                            size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                            void *user)
{
    (void)flags, (void)user;
    struct served_call *c = nghttp2_session_get_stream_user_data(http, frame->hd.stream_id);
    if (c && !c->path.len && str_is((struct str){(const char *)name, name_len}, ":path"))
        buf_append(&c->path, value, value_len);
    return 0;
}

static int served_on_data(nghttp2_session *http, uint8_t flags, int32_t stream,
                          const uint8_t *bytes, size_t n, void *user)
{
    (void)flags, (void)user;
    struct served_call *c = nghttp2_session_get_stream_user_data(http, stream);
    if (c && c->request.len <= GRPC_SERVED_REQUEST_MAX) buf_append(&c->request, bytes, n);
    return 0;
}

static int served_on_close(nghttp2_session *http, int32_t stream, uint32_t code, void *user)
{
    (void)code, (void)user;
    struct served_call *c = nghttp2_session_get_stream_user_data(http, stream);
    if (c) served_free(c);
    return 0;
}

static ssize_t served_give(nghttp2_session *http, int32_t stream, uint8_t *out, size_t space,
                           uint32_t *flags, nghttp2_data_source *source, void *user)
{
    (void)user;
    struct served_call *c = source->ptr;
    size_t n = c->response.len - c->given < space ? c->response.len - c->given : space;
    memcpy(out, c->response.data + c->given, n);
    c->given += n;
    if (c->given < c->response.len) return (ssize_t)n;
    const nghttp2_nv trailer = grpc_wire_header("grpc-status", "0");
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    return nghttp2_submit_trailer(http, stream, &trailer, 1) ? NGHTTP2_ERR_CALLBACK_FAILURE
                                                             : (ssize_t)n;
}

static int served_handle(const struct grpc_service *service, struct served_call *c,
                         struct error *err)
{
    buf_auto struct buf message = BUF_INIT;
    const struct buf *in = &c->request;
    if (in->len > GRPC_SERVED_REQUEST_MAX)
        return error_set(err, E_TOOBIG, "the request is larger than 64 KiB");
    if (in->len < GRPC_PREFIX || in->len != GRPC_PREFIX + grpc_wire_length(in))
        return error_set(err, E_INVALID, "the request must have exactly one message");
    if (in->data[0]) return error_set(err, E_UNSUPPORTED, "the request must not be compressed");
    struct str request = {in->data + GRPC_PREFIX, in->len - GRPC_PREFIX};
    int rc = service->handle(service->ctx, buf_str(&c->path), request, &message, err);
    if (rc == 0) grpc_wire_put(buf_str(&message), &c->response);
    return rc;
}

static const char *served_status(int code)
{
    switch (code) {
    case E_INVALID:
        return "3";
    case E_NOTFOUND:
        return "5";
    case E_TOOBIG:
        return "8";
    case E_UNSUPPORTED:
        return "12";
    case E_CLOSED:
        return "14";
    default:
        return "2";
    }
}

static int served_on_frame(nghttp2_session *http, const nghttp2_frame *frame, void *user)
{
    const struct grpc_responder *r = user;
    bool ends = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
    struct served_call *c = nghttp2_session_get_stream_user_data(http, frame->hd.stream_id);
    if (!ends || !c) return 0;
    struct error err = {0};
    buf_auto struct buf text = BUF_INIT;
    int rc = served_handle(&r->service, c, &err);
    /* The message is percent-encoded. That includes spaces, because a header must not end with one. */
    for (const unsigned char *p = (const unsigned char *)err.text; *p; p++)
        buf_printf(&text, *p > ' ' && *p <= '~' && *p != '%' ? "%c" : "%%%02X", *p);
    const nghttp2_nv headers[] = {grpc_wire_header(":status", "200"),
                                  grpc_wire_header("content-type", "application/grpc"),
                                  grpc_wire_header("grpc-status", served_status(rc)),
                                  grpc_wire_header("grpc-message", str_not_null(text.data))};
    const nghttp2_data_provider body = {.source.ptr = c, .read_callback = served_give};
    return nghttp2_submit_response(http, frame->hd.stream_id, headers, rc ? 4 : 2,
                                   rc ? NULL : &body);
}

struct grpc_responder *grpc_responder_new(struct grpc_service service)
{
    struct grpc_responder *r = mem_new(struct grpc_responder);
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;
    r->service = service;
    list_init(&r->calls);
    /* The calls of nghttp2 in this function fail only when memory runs out. */
    if (nghttp2_session_callbacks_new(&callbacks) || nghttp2_option_new(&options)) abort();
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, served_on_begin);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, served_on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, served_on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, served_on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, served_on_close);
    /* Older versions of grpc-go send the socket's path as :authority, which the rules of HTTP forbid. */
    nghttp2_option_set_no_http_messaging(options, 1);
    if (nghttp2_session_server_new2(&r->http, callbacks, r, options)) abort();
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    const nghttp2_settings_entry limit = {.settings_id = NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS,
                                          .value = SERVED_CALLS_MAX};
    if (nghttp2_submit_settings(r->http, NGHTTP2_FLAG_NONE, &limit, 1)) abort();
    return r;
}

void grpc_responder_free(struct grpc_responder *r)
{
    nghttp2_session_del(r->http);
    list_each_safe(it, &r->calls) served_free(container_of(it, struct served_call, link));
    mem_free(r);
}

bool grpc_responder_input(struct grpc_responder *r, struct str bytes, struct buf *out)
{
    const uint8_t *next;
    ssize_t n = nghttp2_session_mem_recv(r->http, (const uint8_t *)bytes.p, bytes.n);
    if (n < 0) return false;
    while ((n = nghttp2_session_mem_send(r->http, &next)) > 0) buf_append(out, next, (size_t)n);
    return n == 0 && nghttp2_session_want_read(r->http);
}
