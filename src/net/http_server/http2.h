/* The HTTP/2 connections of the server. This header is internal to src/net/http_server.
 *
 *   http2_session.c    moves frames to and from the connection, and handles its timeouts and shutdown
 *   http2_request.c    turns frames into exchanges
 *   http2_response.c   writes whole or streamed responses
 *
 * Each stream has an exchange, which handlers use in the same way as with HTTP/1.1. nghttp2 implements the protocol: it
 * shares the connection fairly between streams, honors the client's flow control windows, replies to pings, and limits
 * RST_STREAM, SETTINGS and CONTINUATION frames. A handler's output is buffered in its stream until the client can
 * accept it. Frames are generated only in the connection's callbacks, so an exchange never ends inside a call that its
 * handler makes. */
#pragma once

#include "net/http_server/http_server_internal.h"

#include <nghttp2/nghttp2.h>

enum {
    /* The maximum number of concurrent streams. Clients open another connection if they need more. */
    HTTP2_STREAMS_MAX = 250,
    /* The flow control window of one stream, which is how much a client may send before the server reads it. */
    HTTP2_STREAM_WINDOW = 256 * 1024,
    /* The flow control window for all streams of a connection together. */
    HTTP2_WINDOW = 4 * 1024 * 1024,
    /* No more frames are generated while this many bytes are waiting for the kernel. */
    HTTP2_QUEUED_MAX = 256 * 1024,
    HTTP2_TICK_MS = 1000, /* The interval between checks for streams that have timed out. */
    /* The maximum size of the response headers. It exceeds what a pod can return through the API server's proxy. */
    HTTP2_HEAD_SENT_MAX = 256 * 1024,
};

struct http2_stream {
    struct http2 *connection;
    struct list link;
    /* Links the stream into the connection's `due` list while its handler is owed a `drained` callback. */
    struct list due;
    struct http_exchange *x;
    int32_t id;
    /* The response body. The bytes before out_at have already been put into frames. */
    struct buf out;
    size_t out_at;
    struct str authority;
    size_t received; /* The memory that the request uses while it is incomplete. */
    /* The bytes of an upload that still occupy the stream's window, because the handler has not taken them. */
    size_t withheld;
    /* The time at which the request started or the response last made progress. */
    uint64_t moved_ms;
    /* The stream is waiting for the client to send or to read, so a timeout applies. */
    bool moving;
    bool paused; /* nghttp2 has deferred the stream until more of the body is written. */
    bool ended;  /* The handler has written the whole body. */
    /* The handler has broken off the body, so the stream is reset once `out` has been sent. */
    bool broken;
    bool refused; /* The server has rejected the request, and discards the rest of it. */
};

struct http2 {
    struct http_session *session;
    nghttp2_session *frames;
    struct list streams, due;
    unsigned stream_count, moving_count;
    size_t received; /* The memory that all incomplete requests on this connection use. */
    size_t queued;   /* The value of conn_queued at the last check. */
    /* The last time at which the connection's output queue shrank or was empty. */
    uint64_t progress_ms;
    bool stopping;
    bool going_away; /* A GOAWAY frame has been submitted, so new streams are ignored. */
};

/* Starts HTTP/2 on a newly opened connection (http2_session.c). */
void http2_start(struct http_session *s);
void http2_receive(struct http_session *s, const char *bytes, size_t n);
void http2_sent(struct http_session *s);
void http2_timeout(struct http_session *s);
/* Sends the responses that have already been written, and closes the connection. */
void http2_stop(struct http_session *s);
/* Sends GOAWAY. The connection closes when its current streams have ended. */
void http2_go_away(struct http_session *s);
void http2_free(struct http_session *s);
uint64_t http2_now(const struct http2 *h);
/* Starts or stops the timeout within which the client must send its request or read its response. */
void http2_expect_progress(struct http2_stream *st, bool moving);
/* Schedules the generation of frames for everything that has been submitted to nghttp2. */
void http2_wake(struct http2 *h);

/* The callbacks for nghttp2, which are defined in http2_request.c. */
int http2_on_begin_headers(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_header(nghttp2_session *frames, const nghttp2_frame *frame, const uint8_t *name,
                    size_t name_n, const uint8_t *value, size_t value_n, uint8_t flags, void *user);
int http2_on_data(nghttp2_session *frames, uint8_t flags, int32_t id, const uint8_t *bytes,
                  size_t n, void *user);
int http2_on_frame(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_frame_sent(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_stream_closed(nghttp2_session *frames, int32_t id, uint32_t code, void *user);
/* Lets the client send more of an upload, after the handler has taken what had arrived. */
void http2_upload_resume(struct http2_stream *st);
/* Rejects the request with an error response that the server generates without calling the handler. */
void http2_refuse(struct http_exchange *x, int status);

/* The HTTP/2 implementations of http_reply, http_stream_* and http_abort from http_server.h (http2_response.c). */
struct http_head;
void http2_reply(struct http_exchange *x, const struct http_head *head, const void *body, size_t n);
void http2_stream_begin(struct http_exchange *x, const struct http_head *head,
                        const uint64_t *length);
size_t http2_stream_write(struct http_exchange *x, const void *bytes, size_t n);
void http2_stream_end(struct http_exchange *x);
void http2_stream_break(struct http_exchange *x);
void http2_abort(struct http_exchange *x);
size_t http2_queued(const struct http_exchange *x);
