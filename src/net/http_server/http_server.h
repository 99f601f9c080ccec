/* An HTTP server on a libuv loop, over TLS, or over plain TCP for tools. Everything happens on
 * the loop's thread.
 *
 * An exchange is one request and its response. The handler is called once, when the whole body has
 * arrived. It may respond at once or later, with a whole response (http_reply) or a stream
 * (http_stream_*: chunked, or until close for HTTP/1.0), or take the connection over (http_hijack).
 * With HTTP/1.1 the requests of a connection are handled one at a time, in order, and pipelined ones
 * wait. With HTTP/2 many are handled side by side; their connection cannot be taken over.
 *
 * An exchange lives until it has its response or the connection breaks. Then its `destroy`
 * callback runs, exactly once. A response after the client has left has no effect. `destroy` and
 * the events of raw connections come from the loop, never from inside a call of the handler.
 *
 * Limits:
 *
 *   request_ms        for a request, from its first byte to its last (else 408); also for the first
 *                     byte after the connection opens
 *   idle_ms           a connection without a request is closed after this time
 *   stall_ms          a client that reads nothing of its response for so long is disconnected
 *   body_max          larger bodies get 413; `admit` sees the head before the body is kept
 *   connections_max   further connections are accepted and get 503
 *   incomplete_max    if all incomplete requests take more memory, the oldest are disconnected
 *
 * Malformed requests get 400, and the connection is closed. Errors of the server itself have a
 * Kubernetes Status object as body. */
#ifndef LOGSHIP_NET_HTTP_SERVER_HTTP_SERVER_H
#define LOGSHIP_NET_HTTP_SERVER_HTTP_SERVER_H

#include "base/buf.h"
#include "net/tls/tls.h"

#include <stdbool.h>
#include <stdint.h>

struct http_server;
struct http_exchange;
struct uv_loop_s;

struct http_server_options {
    struct uv_loop_s *loop;
    const char *address;    /* host:port */
    bool reuse_port;        /* several loops may share the port */
    struct tls_config *tls; /* NULL: plain TCP */
    /* With TLS clients may choose HTTP/2; without it, all have to speak it. */
    bool http2;
    size_t body_max;                        /* 0: 3 MiB */
    unsigned request_ms, idle_ms, stall_ms; /* 0: 30 s, 5 min, 30 s */
    unsigned connections_max;               /* 0: 20,000 */
    size_t incomplete_max;                  /* 0: 256 MiB */
    /* For requests with a body: returns 0, or the status to refuse it with. May be NULL. */
    int (*admit)(void *ctx, struct http_exchange *x);
    void (*handle)(void *ctx, struct http_exchange *x);
    void *ctx;
};
int http_server_start(struct http_server **out, const struct http_server_options *options,
                      struct error *err);
/* Accepts no more connections and requests. Finished responses are still sent, other exchanges end.
 * `stopped` is called when the last connection is closed: within a second if the clients close
 * their side, else after stall_ms at most. s is freed after it. */
void http_server_stop(struct http_server *s, void (*stopped)(void *arg), void *arg);
/* Lets the running requests finish. The first call closes the listener and tells the clients to leave: by GOAWAY in
 * HTTP/2, and by "Connection: close" on each further response in HTTP/1.1. The caller repeats the call every few
 * milliseconds until it returns true, which means that the process can end without cutting a request short. Endless
 * exchanges and connections that were taken over are not waited for. http_server_stop may follow at any time, and
 * then calls `stopped` from within if nothing is left. */
bool http_server_drain(struct http_server *s);
const char *http_server_address(const struct http_server *s); /* with the port in use */

/* The request. Its texts live as long as the exchange. */
struct str http_method(const struct http_exchange *x);
struct str http_target(const struct http_exchange *x); /* path?query, not decoded */
/* Percent-decoded; valid UTF-8 without NUL, as the parameters are. */
struct str http_path(const struct http_exchange *x);
struct str http_query(const struct http_exchange *x); /* not decoded */
/* The decoded value of a query parameter; p == NULL: absent. */
struct str http_param(struct http_exchange *x, const char *name);
/* Its values in order, for index 0, 1, ...; p == NULL after the last one. */
struct str http_param_at(struct http_exchange *x, const char *name, unsigned index);
/* The names of all parameters in order, for index 0, 1, ...; p == NULL after the last one. */
struct str http_param_name(struct http_exchange *x, unsigned index);
/* The value of a header, whose name is compared without case; p == NULL: absent. */
struct str http_header(const struct http_exchange *x, const char *name);
/* All headers in order, for index 0, 1, ...; false after the last one. */
bool http_header_at(const struct http_exchange *x, unsigned index, struct str *name,
                    struct str *value);
/* Replaces the header; n == 0 removes it. Only before anything of the request was read: texts that were
 * taken before are no longer valid. */
void http_replace_header(struct http_exchange *x, const char *name, struct str value);
struct str http_body(const struct http_exchange *x);
const struct tls_peer *http_peer(const struct http_exchange *x);
const char *http_peer_address(const struct http_exchange *x); /* "10.0.0.7:52110" */
/* Zeroed memory that lives as long as the exchange. */
void *http_alloc(struct http_exchange *x, size_t n);

/* The handler's state for this exchange, and its destructor. */
void http_set_data(struct http_exchange *x, void *data,
                   void (*destroy)(struct http_exchange *x, void *data));
void *http_data(const struct http_exchange *x);

/* The status of the response; 0: none has begun. */
int http_answered(const struct http_exchange *x);

/* Follows an exchange, whoever answers it. `begun`: a stream, or a connection that was taken over, begins with this
 * status. `ended`: the last event, when the stream or connection is over, too; status 0: there was no response. Both
 * may come from within calls of the handler. */
struct http_observer {
    void (*begun)(struct http_observer *o, int status);
    void (*ended)(struct http_observer *o, int status);
};
void http_observe(struct http_exchange *x, struct http_observer *o); /* one at most */

/* For responses that may take long. A client that closes its side is gone, also before it has got a
 * response; and it may read nothing for so long, instead of stall_ms. */
void http_watch_client(struct http_exchange *x, unsigned stall_ms);

/* Marks a response that has no end of its own, such as a watch, so that http_server_drain does not wait for it. */
void http_mark_endless(struct http_exchange *x);

/* Responses. headers: additional lines "Name: value\r\n..." or NULL. Bodies are copied; HEAD gets
 * none. */
void http_reply(struct http_exchange *x, int status, const char *content_type, const char *headers,
                const void *body, size_t n);
void http_stream_begin(struct http_exchange *x, int status, const char *content_type,
                       const char *headers);
/* The same with a body of this length, which has to be written in full. */
void http_stream_begin_sized(struct http_exchange *x, int status, const char *content_type,
                             const char *headers, uint64_t length);
/* Queues one chunk and returns how many bytes are queued for this client. The caller limits them:
 * it waits for `drained`, or gives up with http_abort. Chunks of one loop iteration are sent
 * together. */
size_t http_stream_write(struct http_exchange *x, const void *bytes, size_t n);
size_t http_stream_queued(const struct http_exchange *x);
void http_stream_on_drain(struct http_exchange *x, void (*drained)(struct http_exchange *x));
void http_stream_end(struct http_exchange *x);
/* Sends what is queued, and then ends the connection without the end of the stream, so that the
 * client knows that something is missing. */
void http_stream_break(struct http_exchange *x);
void http_abort(struct http_exchange *x); /* resets the connection, or the stream of HTTP/2 */

/* A WebSocket on which only the server speaks, for watches and logs in browsers: a stream of which each
 * write is a message, which may be empty. Pings are answered, and a client that closes it ends the exchange. */
bool http_wants_websocket(const struct http_exchange *x);
/* The protocols that the client offers, for index 0, 1, ...; p == NULL after the last one. */
struct str http_websocket_offer(const struct http_exchange *x, unsigned index);
/* `protocol`: the offer that is accepted, or none. `text`: messages are text, not bytes. */
void http_stream_begin_websocket(struct http_exchange *x, struct str protocol, bool text,
                                 const char *headers);

/* Responds with 101 and these headers, and gives the handler the connection as a byte stream, for
 * protocols such as exec and port-forward. */
struct http_raw;
struct http_raw_events {
    void (*bytes)(struct http_raw *r, const void *bytes, size_t n);
    void (*drained)(struct http_raw *r); /* no output is queued; may be NULL */
    void (*closed)(struct http_raw *r);  /* last event; r is freed after it */
};
struct http_raw *http_hijack(struct http_exchange *x, const char *headers,
                             const struct http_raw_events *events, void *data);
void *http_raw_data(struct http_raw *r);
size_t http_raw_write(struct http_raw *r, const void *bytes, size_t n); /* returns what is queued */
void http_raw_pause(struct http_raw *r, bool paused); /* stops reading: back-pressure */
void http_raw_close(struct http_raw *r);

/* Kubernetes' Status for a failure, as a line of JSON. The caller frees it. */
char *http_failure_body(int status, const char *reason, const char *message);

#endif
