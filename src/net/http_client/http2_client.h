/* An HTTP/2 client on a libuv loop. Like the Kubernetes clients, it runs many concurrent calls over one TLS connection.
 * It never falls back to HTTP/1.1, retries a call or reconnects. Calls have no timeout unless the caller enforces
 * one. */
#pragma once

#include "net/tls/tls.h"

struct http_dialer;
struct uv_loop_s;

/* The callbacks of one call. They run from the event loop, and may start further calls. */
struct http2_call_events {
    void (*status)(void *data, int status);
    /* Receives part of the response body. It may be NULL. */
    void (*body)(void *data, const void *bytes, size_t n);
    /* The last callback. err->code is 0 if the response was complete. */
    void (*done)(void *data, const struct error *err);
};

struct http2_call_request {
    const char *method, *target;
    const char *headers; /* Additional header lines in the form "Name: value\r\n", or NULL. */
    struct str body;
};

struct http2_client;
/* Creates a client and starts connecting. `tls` must outlive the client. `tls_name` is the name that the server's
 * certificate must have, or NULL to use the host in `address`. If the server does not support HTTP/2, calls fail with
 * E_INVALID. `dialer` (http_dial.h) is NULL for a direct connection. */
struct http2_client *http2_client_new(struct uv_loop_s *loop, const char *address,
                                      struct tls_config *tls, const char *tls_name,
                                      const struct http_dialer *dialer);
/* Closes and frees the client. Calls in progress fail later with E_CLOSED. */
void http2_client_close(struct http2_client *h);
/* Returns the server's limit on concurrent calls. Calls beyond the limit wait. The value is valid after the first
 * `status` callback. */
uint32_t http2_client_calls_max(const struct http2_client *h);

/* Starts a call. The request is copied, but `events` must outlive the call. Returns an E_* code if the connection
 * accepts no more calls, in which case no callback follows. */
int http2_call(struct http2_client *h, const struct http2_call_request *request,
               const struct http2_call_events *events, void *data, struct error *err);
/* Cancels the call with this data. Its callbacks may still run, and end with `done` as usual. */
void http2_call_cancel(struct http2_client *h, const void *data);
