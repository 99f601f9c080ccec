/* An HTTP server on a libuv loop. It runs over TLS, or over plain TCP for tools. All calls and callbacks run on the
 * loop's thread.
 *
 * An exchange is one request and its response. The handler is called once, when the whole request body has arrived. It
 * may respond immediately or later, with a whole response (http_reply) or with a stream (http_stream_*), or it may take
 * over the connection (http_hijack). A stream uses chunked encoding, except in HTTP/1.0, where it lasts until the
 * connection closes. With HTTP/1.1, the requests on a connection are handled one at a time and in order, so pipelined
 * requests wait. With HTTP/2, they are handled concurrently, and the connection cannot be taken over.
 *
 * An upload is the exception: a body beyond body_max that `takes_upload` accepts. Its handler is called as soon as the
 * body is known to be that large, and reads it in parts. A handler that reads slowly applies backpressure to the
 * client. From then on, request_ms does not apply, so the handler needs a timeout of its own.
 *
 * An exchange lives until its response has been sent or its connection breaks. Its `destroy` callback then runs exactly
 * once. Responding after the client has disconnected has no effect. `destroy` and the callbacks of raw connections run
 * from the loop, never from inside a call that the handler makes.
 *
 * The server enforces these limits:
 *
 *   request_ms        The time from the first to the last byte of a request. Slower requests get 408. It also
 *                     limits the wait for the first byte on a new connection.
 *   idle_ms           A connection without a request is closed after this time.
 *   stall_ms          A client that reads none of its response for this long is disconnected.
 *   body_max          Larger bodies get 413, except uploads. `admit` sees the headers before the body is stored.
 *   connections_max   Further connections are accepted, but get 503.
 *   incomplete_max    If all incomplete requests together use more memory, the oldest are disconnected.
 *
 * A malformed request gets 400, and its connection is closed. Errors that the server generates itself have a Kubernetes
 * Status object as their body. */
#pragma once

#include "base/buf.h"
#include "net/tls/tls.h"

#include <stdint.h>

struct http_server;
struct http_exchange;
struct uv_loop_s;

struct http_server_options {
    struct uv_loop_s *loop;
    const char *address; /* The address to listen on, as "host:port". */
    /* If true, servers on several event loops may share the port (SO_REUSEPORT). */
    bool reuse_port;
    struct tls_config *tls; /* The TLS configuration, or NULL for plain TCP. */
    /* Enables HTTP/2. With TLS, each client may choose it through ALPN. Without TLS, all clients must use it. */
    bool http2;
    size_t body_max; /* The maximum size of a request body. 0 selects the default of 3 MiB. */
    /* The timeouts for receiving a request, for a connection without a request, and for a client that does not read its
     * response. 0 selects the defaults of 30 seconds, 5 minutes and 30 seconds. */
    unsigned request_ms, idle_ms, stall_ms;
    /* The maximum number of connections. 0 selects the default of 20,000. */
    unsigned connections_max;
    /* The memory limit for all incomplete requests together. 0 selects the default of 256 MiB. */
    size_t incomplete_max;
    /* Called after the headers of a request that has a body. It returns 0 to accept the body, or the status with which
     * to reject the request. It may be NULL. */
    int (*admit)(void *ctx, struct http_exchange *x);
    /* Called for an admitted request whose body exceeds body_max. It returns true to make the request an upload. It may
     * be NULL. */
    bool (*takes_upload)(void *ctx, struct http_exchange *x);
    void (*handle)(void *ctx, struct http_exchange *x);
    void *ctx;
};
int http_server_start(struct http_server **out, const struct http_server_options *options,
                      struct error *err);
/* Accepts connections at a second address too, which the machine need not have yet. It replaces the address of an
 * earlier call, and NULL only removes that one. A server that is shutting down ignores the call. */
int http_server_listen_also(struct http_server *s, const char *address, struct error *err);
/* Stops accepting connections and requests. Finished responses are still sent, and all other exchanges are ended.
 * `stopped` is called when the last connection has closed, which takes less than a second if the clients close their
 * side, and at most stall_ms otherwise. The server is freed after that call. */
void http_server_stop(struct http_server *s, void (*stopped)(void *arg), void *arg);
/* Shuts down gracefully by letting running requests finish. The first call closes the listener and asks clients to
 * disconnect, with GOAWAY in HTTP/2 and with "Connection: close" on each further response in HTTP/1.1. The caller
 * repeats the call every few milliseconds until it returns true, which means that the process can exit without
 * interrupting a request.
 *
 * The function does not wait for endless exchanges (http_mark_endless) or hijacked connections. http_server_stop may
 * follow at any time. If nothing is left open by then, it calls `stopped` before it returns. */
bool http_server_drain(struct http_server *s);
/* Returns the address that the server is bound to, with the actual port. */
const char *http_server_address(const struct http_server *s);

/* Returns the request method. The strings from this and the other request accessors stay valid as long as the
 * exchange. */
struct str http_method(const struct http_exchange *x);
/* Returns the request target ("path?query") without decoding it. */
struct str http_target(const struct http_exchange *x);
/* Returns the percent-decoded path. Like decoded query parameters, it is valid UTF-8 and contains no NUL. */
struct str http_path(const struct http_exchange *x);
/* Returns the query string without decoding it. */
struct str http_query(const struct http_exchange *x);
/* Returns the decoded value of a query parameter. The result has p == NULL if the parameter is absent. */
struct str http_param(struct http_exchange *x, const char *name);
/* Returns the value at `index`, counted from 0, of a repeated query parameter. The result has p == NULL after the last
 * value. */
struct str http_param_at(struct http_exchange *x, const char *name, unsigned index);
/* Returns the name of the query parameter at `index`, counted from 0. The result has p == NULL after the last
 * parameter. */
struct str http_param_name(struct http_exchange *x, unsigned index);
/* Returns the value of the first header with this name, ignoring case. The result has p == NULL if the header is
 * absent. */
struct str http_header(const struct http_exchange *x, const char *name);
/* Stores the name and value of the header at `index`, counted from 0. Returns false after the last header. */
bool http_header_at(const struct http_exchange *x, unsigned index, struct str *name,
                    struct str *value);
/* Replaces all headers with this name, or removes them if `value` is empty. It invalidates all strings obtained from
 * the request so far, so call it before reading the request. */
void http_replace_header(struct http_exchange *x, const char *name, struct str value);
/* Returns the whole body. It is empty for an upload. */
struct str http_body(const struct http_exchange *x);
bool http_is_upload(const struct http_exchange *x);
/* Replaces the content of `out` with the part of an upload that has arrived since the last call, and lets the client
 * send more. Returns true if the body is now complete. If the body breaks off, the exchange ends instead. */
bool http_upload_take(struct http_exchange *x, struct buf *out);
/* Sets the callback for when more of an upload, or its end, has arrived. NULL removes it. */
void http_upload_on_readable(struct http_exchange *x, void (*readable)(struct http_exchange *x));
const struct tls_peer *http_peer(const struct http_exchange *x);
/* Returns the client's address, such as "10.0.0.7:52110". */
const char *http_peer_address(const struct http_exchange *x);
/* Allocates zeroed memory that is freed together with the exchange. */
void *http_alloc(struct http_exchange *x, size_t n);

/* Attaches the handler's state to the exchange. `destroy` is called when the exchange ends. */
void http_set_data(struct http_exchange *x, void *data,
                   void (*destroy)(struct http_exchange *x, void *data));
void *http_data(const struct http_exchange *x);

/* Returns the status code of the response, or 0 if no response has started. */
int http_response_status(const struct http_exchange *x);

/* Observes an exchange, regardless of which handler responds. `begun` is called with the status when a stream or a
 * hijacked connection starts. `ended` is always the last call, and comes only when any stream or hijacked connection
 * has ended too. Its status is 0 if there was no response. Both may be called from inside calls that the handler
 * makes. */
struct http_observer {
    void (*begun)(struct http_observer *o, int status);
    void (*ended)(struct http_observer *o, int status);
};
/* Attaches an observer to the exchange, which can have only one. */
void http_observe(struct http_exchange *x, struct http_observer *o);

/* Prepares the exchange for a response that may take a long time. A client that closes its sending side then counts as
 * disconnected, even before the response has started. `stall_ms` replaces the server's stall timeout for this
 * exchange. */
void http_watch_client(struct http_exchange *x, unsigned stall_ms);

/* Marks a response that never ends by itself, such as a watch, so that http_server_drain does not wait for it. */
void http_mark_endless(struct http_exchange *x);

/* Adds header lines, in the form "Name: value\r\n", to whichever response the exchange gets. It replaces the lines of
 * an earlier call. */
void http_add_headers(struct http_exchange *x, struct str lines);

/* Sends a whole response. `headers` holds additional lines in the form "Name: value\r\n", or is NULL. The body is
 * copied, and is omitted for a HEAD request. */
void http_reply(struct http_exchange *x, int status, const char *content_type, const char *headers,
                const void *body, size_t n);
/* Starts a streamed response, whose body is written with http_stream_write and finished with http_stream_end. `headers`
 * is as for http_reply. */
void http_stream_begin(struct http_exchange *x, int status, const char *content_type,
                       const char *headers);
/* Starts a streamed response with a Content-Length. The caller must write exactly `length` bytes. */
void http_stream_begin_sized(struct http_exchange *x, int status, const char *content_type,
                             const char *headers, uint64_t length);
/* Queues one chunk and returns the number of bytes that are queued for this client. The caller must limit that number,
 * either by waiting for the `drained` callback or by giving up with http_abort. Chunks that are written in the same
 * loop iteration are sent together. */
size_t http_stream_write(struct http_exchange *x, const void *bytes, size_t n);
size_t http_stream_queued(const struct http_exchange *x);
void http_stream_on_drain(struct http_exchange *x, void (*drained)(struct http_exchange *x));
void http_stream_end(struct http_exchange *x);
/* Sends the queued data and then cuts the response off without a proper end of stream, so that the client knows that it
 * is incomplete. */
void http_stream_break(struct http_exchange *x);
/* Resets the connection, or with HTTP/2 only the stream. */
void http_abort(struct http_exchange *x);

/* Returns whether the request asks for a WebSocket upgrade. */
bool http_wants_websocket(const struct http_exchange *x);
/* Returns the WebSocket subprotocol that the client offers at `index`, counted from 0. The result has p == NULL after
 * the last one. */
struct str http_websocket_offer(const struct http_exchange *x, unsigned index);
/* Starts a streamed response as a WebSocket on which only the server sends messages, for watches and logs in browsers.
 * Each http_stream_write sends one message, which may be empty. The server replies to pings, and the exchange ends if
 * the client closes the WebSocket.
 *
 * `protocol` is the accepted subprotocol, or empty for none. If `text` is set, the messages are text instead of
 * binary. */
void http_stream_begin_websocket(struct http_exchange *x, struct str protocol, bool text,
                                 const char *headers);

/* A connection that a handler has taken over with http_hijack. */
struct http_raw;
struct http_raw_events {
    void (*bytes)(struct http_raw *r, const void *bytes, size_t n);
    /* Called when all queued output has been sent. It may be NULL. */
    void (*drained)(struct http_raw *r);
    void (*closed)(struct http_raw *r); /* The last callback. `r` is freed when it returns. */
};
/* Responds with 101 and these headers, and gives the connection to the handler as a raw byte stream, for protocols such
 * as exec and port-forward. */
struct http_raw *http_hijack(struct http_exchange *x, const char *headers,
                             const struct http_raw_events *events, void *data);
void *http_raw_data(struct http_raw *r);
/* Queues bytes for the client, and returns the total number of queued bytes. */
size_t http_raw_write(struct http_raw *r, const void *bytes, size_t n);
/* Pauses or resumes reading, which applies backpressure to the client. */
void http_raw_pause(struct http_raw *r, bool paused);
void http_raw_close(struct http_raw *r);

/* Returns a Kubernetes Status object for a failure, as one line of JSON. The caller frees the result with mem_free. */
char *http_failure_body(int status, const char *reason, const char *message);
