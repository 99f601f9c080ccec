/* An HTTP/2 client on a libuv loop. Like the Kubernetes clients, it runs many concurrent calls over one TLS connection.
 * It never falls back to HTTP/1.1, retries a call or reconnects. Calls have no timeout unless the caller enforces
 * one, but the client sends PING frames, and closes a connection that has gone silent. */
#pragma once

#include "net/tls/tls.h"

struct http_dialer;
struct uv_loop_s;

/* The callbacks of one call. They run from the event loop, and may start further calls. */
struct http2_call_events {
    /* The header lines have the form "name: value\r\n", and are valid only during the callback. */
    void (*status)(void *data, int status, struct str headers);
    /* Receives part of the response body. It may be NULL. */
    void (*body)(void *data, const void *bytes, size_t n);
    /* The last callback. err->code is 0 if the response was complete, and E_BUSY if the server has refused the call
     * without executing it, as it does with those that cross a GOAWAY frame. */
    void (*done)(void *data, const struct error *err);
};

struct http2_call_request {
    const char *method, *target;
    const char *headers; /* Additional header lines in the form "Name: value\r\n", or NULL. */
    struct str body;
    const char *host; /* The authority, or NULL to use the client's address. */
};

struct http2_client;
/* Creates a client and starts connecting. `tls` must outlive the client. `tls_name` is the name that the server's
 * certificate must have, or NULL to use the host in `address`. If the server does not support HTTP/2, calls fail with
 * E_INVALID. `dialer` (http_dial.h) is NULL for a direct connection, and `connect_ms` is 0 for 30 seconds. */
struct http2_client *http2_client_new(struct uv_loop_s *loop, const char *address,
                                      struct tls_config *tls, const char *tls_name,
                                      const struct http_dialer *dialer, unsigned connect_ms);
/* Closes and frees the client. Calls in progress fail later with E_CLOSED. */
void http2_client_close(struct http2_client *h);
/* Calls `opened` once, when the server's settings have arrived or the connection has failed before that. */
void http2_client_on_open(struct http2_client *h, void (*opened)(void *ctx), void *ctx);
/* Returns 0 if the connection accepts calls. Those that are running may still finish if it does not. */
int http2_client_check(const struct http2_client *h, struct error *err);
/* Returns whether the connection has gone silent, or has ended without a graceful GOAWAY frame. */
bool http2_client_is_broken(const struct http2_client *h);
/* Returns the latest Unix time at which the connection is known to have worked, in milliseconds. */
int64_t http2_client_alive_ms(const struct http2_client *h);
/* Returns the server's limit on concurrent calls. Calls beyond the limit wait. The value is valid from the `opened`
 * callback onward. */
uint32_t http2_client_calls_max(const struct http2_client *h);

/* Starts a call. The request is copied, but `events` must outlive the call. Returns an E_* code if the connection
 * accepts no more calls, in which case no callback follows. */
int http2_call(struct http2_client *h, const struct http2_call_request *request,
               const struct http2_call_events *events, void *data, struct error *err);
/* Cancels the call with this data. Its callbacks may still run, and end with `done` as usual. */
void http2_call_cancel(struct http2_client *h, const void *data);
