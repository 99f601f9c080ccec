/* An HTTP/2 client on a libuv loop: many calls at a time over one connection with TLS, as Kubernetes' own
 * clients make them. It is for benchmarks, whose figures a second attempt would spoil: it never falls back to
 * HTTP/1.1, repeats no call and opens no other connection. The caller limits the time of calls. */
#ifndef LOGSHIP_NET_HTTP_CLIENT_HTTP2_CLIENT_H
#define LOGSHIP_NET_HTTP_CLIENT_HTTP2_CLIENT_H

#include "net/tls/tls.h"

struct uv_loop_s;

/* They come from the loop, and may make further calls. */
struct http2_call_events {
    void (*status)(void *data, int status);
    void (*body)(void *data, const void *bytes, size_t n); /* may be NULL */
    /* Last event. err->code is 0 if the response was complete. */
    void (*done)(void *data, const struct error *err);
};

struct http2_call_request {
    const char *method, *target;
    const char *headers; /* lines "Name: value\r\n", or NULL */
    struct str body;
};

/* Begins to connect. tls must outlive the client. tls_name: what the server's certificate must name instead of
 * the host of the address, or NULL. If the server does not speak HTTP/2, calls end with E_INVALID. */
struct http2_client;
struct http2_client *http2_client_new(struct uv_loop_s *loop, const char *address,
                                      struct tls_config *tls, const char *tls_name);
void http2_client_close(struct http2_client *h); /* running calls end later, with E_CLOSED */
/* How many calls the server takes at a time; further ones wait. Known from the first `status` on. */
uint32_t http2_client_calls_max(const struct http2_client *h);

/* Copies the request; `events` must outlive the call. E_*: the connection takes no more calls, and no event
 * follows. */
int http2_call(struct http2_client *h, const struct http2_call_request *request,
               const struct http2_call_events *events, void *data, struct error *err);

#endif
