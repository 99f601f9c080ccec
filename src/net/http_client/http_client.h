/* A small HTTP/1.1 client on a libuv loop. It is used between masters and nodes, by the command-line tools and by the
 * benchmarks. Responses are streamed to callbacks on the loop's thread. */
#pragma once

#include "net/tls/tls.h"

#include <stddef.h>
#include <stdint.h>

struct conn;
struct http_call;
struct uv_loop_s;

struct http_call_events {
    /* Called when the response headers have arrived. It may be NULL. */
    void (*status)(struct http_call *c, int status, struct str content_type);
    /* Receives part of the response body. It may be NULL. */
    void (*body)(struct http_call *c, const void *bytes, size_t n);
    /* The last callback. err->code is 0 if the response was complete. */
    void (*done)(struct http_call *c, const struct error *err);
};

/* A client for one server, which runs one call at a time over one keep-alive connection. `tls` may be NULL for plain
 * HTTP, and must outlive the client. The server's certificate must match the host in `address`, unless `tls` was loaded
 * with TLS_PEER_NONE. */
struct http_client;
struct http_client *http_client_new(struct uv_loop_s *loop, const char *address,
                                    struct tls_config *tls);
/* Closes and frees the client. Running and queued calls fail later with E_CLOSED. */
void http_client_close(struct http_client *hc);
/* Sets the Host header of later calls, which defaults to the client's address. */
void http_client_set_host(struct http_client *hc, struct str host);
/* Sets the name that the server's certificate must have, which defaults to the host in the client's address. */
void http_client_set_tls_name(struct http_client *hc, const char *name);
/* Limits the time for opening later connections. 0 restores the default. */
void http_client_limit_connect(struct http_client *hc, unsigned ms);
/* Returns whether the last call had an open connection, so that the server may have received it. */
bool http_client_last_call_was_sent(const struct http_client *hc);
struct http_dialer;
/* Makes the client open its connections through a dialer (http_dial.h), so that its address does not need to be
 * reachable. The client must use TLS, and the dialer must outlive the client. */
void http_client_set_dialer(struct http_client *hc, const struct http_dialer *dialer);

/* Queues a call. `headers` holds additional lines in the form "Name: value\r\n", or is NULL. `body` may be NULL.
 * `timeout_ms` limits the wait for the start of the response and each later gap in it, and 0 means no limit.
 *
 * The server may close an idle connection just as a call starts to use it. A GET or HEAD is then retried once. Any
 * other method fails with E_UNKNOWN, because the server may have executed it. */
struct http_call *http_call(struct http_client *hc, const char *method, const char *target,
                            const char *headers, const void *body, size_t n, unsigned timeout_ms,
                            const struct http_call_events *events, void *data);
/* Starts a call whose body is written afterward with http_call_write. The client must be idle. `length` is the size of
 * the body, or NULL if it is unknown. Progress in sending also restarts the timeout, and the call is never retried. */
struct http_call *http_call_upload(struct http_client *hc, const char *method, const char *target,
                                   const char *headers, const uint64_t *length, unsigned timeout_ms,
                                   const struct http_call_events *events, void *data);
/* Sets a callback for when part of an upload has been sent, so that there may be room for more. */
void http_call_on_sent(struct http_call *c, void (*sent)(struct http_call *c));
/* Queues part of an upload. The caller must limit http_call_queued. It has no effect on a call that has failed. */
void http_call_write(struct http_call *c, struct str bytes, bool is_last);
/* Returns the number of bytes of the request that have not been sent yet. */
size_t http_call_queued(const struct http_call *c);
void *http_call_data(struct http_call *c);
/* Cancels the call. Its `done` callback runs later with E_CLOSED. */
void http_call_cancel(struct http_call *c);
/* Pauses or resumes reading the response, which applies backpressure to the server. */
void http_call_pause(struct http_call *c, bool paused);
/* Returns the header lines of the response, in the form "Name: value\r\n". They are available from the `status`
 * callback onward. */
struct str http_call_headers(const struct http_call *c);
/* Removes the first header from *lines and returns its name and value. Returns false if no header is left. */
bool http_header_next(struct str *lines, struct str *name, struct str *value);
/* Returns the value of the first header with this name, ignoring case. The result has p == NULL if there is none. */
struct str http_headers_find(struct str lines, const char *name);
/* Sets a callback for a 101 Switching Protocols response. `upgraded` takes ownership of the connection
 * (net/conn/conn.h) and receives any bytes that followed the response headers. `done` is called afterward. */
void http_call_on_upgrade(struct http_call *c,
                          void (*upgraded)(struct http_call *c, struct conn *conn,
                                           struct str rest));

struct buf;
/* Appends `text` percent-encoded for use in a request target. Letters, digits, "-._~" and the characters in `plain` are
 * not encoded. */
void http_put_escaped(struct str text, const char *plain, struct buf *out);

/* Makes one blocking call on a private event loop, for command-line tools. The response body is appended to `out`
 * unless that is NULL. Returns the HTTP status or an E_* code. */
MUST_CHECK int http_fetch(const char *address, struct tls_config *tls, const char *method,
                          const char *target, const char *headers, const void *body, size_t n,
                          unsigned timeout_ms, struct buf *out, struct error *err);

/* A fetcher makes blocking calls like http_fetch, but keeps its connection open between them, so that a tool that
 * polls a server needs only one TLS handshake. `tls` must outlive the fetcher. */
struct http_fetcher;
struct http_fetcher *http_fetcher_new(const char *address, struct tls_config *tls);
/* Makes calls fail with E_TOOBIG if the response body is larger. There is no limit by default. */
void http_fetcher_limit_body(struct http_fetcher *fetcher, size_t bytes);
/* These two functions work like those of a client. */
void http_fetcher_set_host(struct http_fetcher *fetcher, struct str host);
void http_fetcher_set_dialer(struct http_fetcher *fetcher, const struct http_dialer *dialer);
void http_fetcher_free(struct http_fetcher *fetcher); /* The argument may be NULL. */
MUST_CHECK int http_fetcher_call(struct http_fetcher *fetcher, const char *method,
                                 const char *target, const char *headers, const void *body,
                                 size_t n, unsigned timeout_ms, struct buf *out, struct error *err);
/* Returns the header lines of the last response, as http_call_headers does. They are valid until the next call. */
struct str http_fetcher_headers(const struct http_fetcher *fetcher);
