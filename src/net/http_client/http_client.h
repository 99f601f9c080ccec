/* A small HTTP/1.1 client on a libuv loop, for calls between masters and nodes, the command-line
 * tools and the benchmarks. Responses are streamed to callbacks, on the loop's thread. */
#ifndef LOGSHIP_NET_HTTP_CLIENT_HTTP_CLIENT_H
#define LOGSHIP_NET_HTTP_CLIENT_HTTP_CLIENT_H

#include "net/tls/tls.h"

#include <stdbool.h>
#include <stddef.h>

struct conn;
struct http_call;
struct uv_loop_s;

struct http_call_events {
    void (*status)(struct http_call *c, int status, struct str content_type); /* may be NULL */
    void (*body)(struct http_call *c, const void *bytes, size_t n);           /* may be NULL */
    /* Last event. err->code is 0 if the response was complete. */
    void (*done)(struct http_call *c, const struct error *err);
};

/* One server, one connection that is kept alive, one call at a time. tls may be NULL and must
 * outlive the client. Unless it was loaded with TLS_PEER_NONE, the server's certificate must name
 * the host of the address. */
struct http_client;
struct http_client *http_client_new(struct uv_loop_s *loop, const char *address,
                                    struct tls_config *tls);
void http_client_close(struct http_client *hc); /* running calls end later, with E_CLOSED */
/* What later calls say in their Host header, instead of the address. */
void http_client_set_host(struct http_client *hc, struct str host);
/* The name that the server's certificate must have, instead of the host of the address. */
void http_client_set_tls_name(struct http_client *hc, const char *name);
/* Opens the connections (http_dial.h); the address need not exist then. Needs TLS. The dialer outlives the client. */
struct http_dialer;
void http_client_set_dialer(struct http_client *hc, const struct http_dialer *dialer);

/* Queues a call. headers: additional lines "Name: value\r\n..." or NULL; body may be NULL.
 * timeout_ms limits the time until the response begins and between its bytes (0: unlimited).
 *
 * The server may close an idle connection just when a call uses it. A GET or HEAD is then sent
 * again, once. Another method ends with E_UNKNOWN, because the server may have executed it. */
struct http_call *http_call(struct http_client *hc, const char *method, const char *target,
                            const char *headers, const void *body, size_t n, unsigned timeout_ms,
                            const struct http_call_events *events, void *data);
void *http_call_data(struct http_call *c);
void http_call_cancel(struct http_call *c);             /* `done` is called later, with E_CLOSED */
void http_call_pause(struct http_call *c, bool paused); /* stops reading: back-pressure */
/* The header lines of the response ("Name: value\r\n"), from `status` on. http_header_next takes the
 * first line off; false: there is none. */
struct str http_call_headers(const struct http_call *c);
bool http_header_next(struct str *lines, struct str *name, struct str *value);
struct str http_headers_find(struct str lines, const char *name); /* p == NULL: there is none */
/* If the server switches protocols (101), `upgraded` gets the connection (net/conn/conn.h) and the
 * bytes that came behind the head; `done` follows. */
void http_call_on_upgrade(struct http_call *c,
                          void (*upgraded)(struct http_call *c, struct conn *conn,
                                           struct str rest));

/* Appends the text as part of a target: all but letters, digits, "-._~" and the characters of
 * `plain` are percent-encoded. */
struct buf;
void http_put_escaped(struct str text, const char *plain, struct buf *out);

/* Makes one call on a loop of its own and waits for it, for command-line tools. Returns the HTTP
 * status, or E_*. */
int http_fetch(const char *address, struct tls_config *tls, const char *method, const char *target,
               const char *headers, const void *body, size_t n, unsigned timeout_ms,
               struct buf *out, struct error *err);

/* A fetcher makes blocking calls like http_fetch, but keeps its connection open between them, so that a tool that
 * polls a server needs only one TLS handshake. `tls` must outlive the fetcher. */
struct http_fetcher;
struct http_fetcher *http_fetcher_new(const char *address, struct tls_config *tls);
void http_fetcher_free(struct http_fetcher *fetcher); /* The argument may be NULL. */
int http_fetcher_call(struct http_fetcher *fetcher, const char *method, const char *target,
                      const char *headers, const void *body, size_t n, unsigned timeout_ms,
                      struct buf *out, struct error *err);

#endif
