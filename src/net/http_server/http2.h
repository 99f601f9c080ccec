/* HTTP/2 connections of the server. Internal to src/net/http_server.
 *
 *   http2_session.c    frames to and from the connection; its deadlines and its end
 *   http2_request.c    frames -> exchange
 *   http2_response.c   responses, whole or streamed
 *
 * Each stream has an exchange, which handlers use as they do with HTTP/1.1. nghttp2 knows the protocol:
 * it divides the connection fairly between streams, obeys the client's windows, answers pings, and
 * limits resets, settings and continuations. What a handler writes waits in its stream until the client
 * takes it. Frames are only made in events of the connection, so that no exchange ends during a call of
 * its handler. */
#ifndef LOGSHIP_NET_HTTP_SERVER_HTTP2_H
#define LOGSHIP_NET_HTTP_SERVER_HTTP2_H

#include "net/http_server/http_server_internal.h"

#include <nghttp2/nghttp2.h>

enum {
    HTTP2_STREAMS_MAX = 250,          /* at a time; clients open another connection for more */
    HTTP2_STREAM_WINDOW = 256 * 1024, /* that a client may send before it is read, */
    HTTP2_WINDOW = 4 * 1024 * 1024,   /* and on all streams together */
    HTTP2_QUEUED_MAX = 256 * 1024,    /* bytes of frames that wait for the kernel */
    HTTP2_TICK_MS = 1000,             /* between two looks for streams that are late */
    HTTP2_HEAD_SENT_MAX = 256 * 1024, /* more than pods may answer through the API's proxy */
};

struct http2_stream {
    struct http2 *connection;
    struct list link;
    struct list
        due; /* in the connection's list while its handler waits to be told that it can write */
    struct http_exchange *x;
    int32_t id;
    struct buf out; /* of the body; what is before out_at is in frames */
    size_t out_at;
    struct str authority;
    size_t received; /* memory of the request while it is incomplete */
    uint64_t
        moved_ms; /* when the request began, or the client last took something of the response */
    bool moving;  /* the client has to send, or to take something, in time */
    bool paused;  /* nghttp2 waits for more of the body */
    bool ended;   /* no more of the body comes, */
    bool broken;  /* and its end is missing */
    bool refused; /* what still comes of the request is dropped */
};

struct http2 {
    struct http_session *session;
    nghttp2_session *frames;
    struct list streams, due;
    unsigned stream_count, moving_count;
    size_t received;      /* memory of all incomplete requests */
    size_t queued;        /* of the connection at the last look, */
    uint64_t progress_ms; /* which got less at this time */
    bool stopping;
    bool going_away; /* GOAWAY is submitted: no further stream is handled */
};

/* http2_session.c */
void http2_start(struct http_session *s);
void http2_receive(struct http_session *s, const char *bytes, size_t n);
void http2_sent(struct http_session *s);
void http2_timeout(struct http_session *s);
void http2_stop(struct http_session *s); /* sends what is answered, and closes the connection */
void http2_go_away(
    struct http_session *s); /* closes the connection when its present streams have ended */
void http2_free(struct http_session *s);
uint64_t http2_now(const struct http2 *h);
/* From now on the client has to do its part in time, or not. */
void http2_set_moving(struct http2_stream *st, bool moving);
/* Makes frames of what was submitted, soon. */
void http2_wake(struct http2 *h);

/* http2_request.c: the callbacks of nghttp2. */
int http2_on_begin_headers(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_header(nghttp2_session *frames, const nghttp2_frame *frame, const uint8_t *name,
                    size_t name_n, const uint8_t *value, size_t value_n, uint8_t flags, void *user);
int http2_on_data(nghttp2_session *frames, uint8_t flags, int32_t id, const uint8_t *bytes,
                  size_t n, void *user);
int http2_on_frame(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_frame_sent(nghttp2_session *frames, const nghttp2_frame *frame, void *user);
int http2_on_stream_closed(nghttp2_session *frames, int32_t id, uint32_t code, void *user);
void http2_refuse(struct http_exchange *x, int status); /* an error response of the server itself */

/* http2_response.c: as the functions of http_server.h without the 2. */
struct http_head;
void http2_reply(struct http_exchange *x, const struct http_head *head, const void *body, size_t n);
void http2_stream_begin(struct http_exchange *x, const struct http_head *head,
                        const uint64_t *length);
size_t http2_stream_write(struct http_exchange *x, const void *bytes, size_t n);
void http2_stream_end(struct http_exchange *x);
void http2_stream_break(struct http_exchange *x);
void http2_abort(struct http_exchange *x);
size_t http2_queued(const struct http_exchange *x);

#endif
