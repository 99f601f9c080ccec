/* Lets an HTTP client reach a server other than by connecting to its address, in particular through a tunnel. To open a
 * tunnel, a request asks an intermediate server to upgrade its connection to a raw byte stream. TLS then runs end to
 * end between the client and the real server.
 *
 * A dialer chooses the routes (struct http_route). It tries them one at a time until one succeeds or it gives up.
 * Everything runs on the event loop's thread. */
#pragma once

#include "net/tls/tls.h"

struct conn;
struct http_client;
struct http_dial; /* The state of one connection that a dialer is opening. */

struct http_dialer {
    /* Called to open a connection. It must call http_dial_try or http_dial_fail, either immediately or later. */
    void (*dial)(void *ctx, struct http_dial *d);
    void *ctx;
};

/* Returns the server address that the HTTP client was created with. */
const char *http_dial_address(const struct http_dial *d);
/* Returns false if the client has stopped waiting for this connection. */
bool http_dial_is_wanted(const struct http_dial *d);

/* One route to the server, either direct or through an intermediate server. */
struct http_route {
    const char *address; /* The "host:port" to connect to. */
    /* If not NULL, `address` is a proxy, which is asked for a tunnel (proxy_handshake.h). */
    const struct proxy_login *proxy;
    /* If NULL, `address` is the server itself. Otherwise `address` is an intermediate server, which is sent a GET
     * request for this path with "Upgrade: tcp". */
    const char *through;
    /* The TLS configuration for the connection to the intermediate server. */
    struct tls_config *tls;
    /* An open connection to the intermediate server, or NULL to connect to `address`. The attempt takes ownership. */
    struct conn *conn;
};
/* The outcome of one attempt by http_dial_try. */
struct http_dial_result {
    /* The attempt succeeded. The client has its connection, and the http_dial has been freed. */
    bool open;
    /* The HTTP status of the intermediate server's response, which is 101 if it opened the tunnel. It is 0 if there was
     * no response or the route is direct. */
    int status;
    struct error err;
};
/* Tries one route and reports the outcome to `then`. Call it only while http_dial_is_wanted returns true. The strings
 * in `way` are copied. Each attempt may use half of the remaining time. */
void http_dial_try(struct http_dial *d, const struct http_route *way,
                   void (*then)(void *arg, const struct http_dial_result *result), void *arg);
/* Returns the time that the next attempt may use. */
unsigned http_dial_attempt_ms(const struct http_dial *d);
/* Gives up and frees `d`. The client's call fails with this error. */
void http_dial_fail(struct http_dial *d, int code, const char *text);

/* Gives a new client an open connection to its server, which the caller has established in some other way. The client
 * takes ownership of the connection, and its first call must follow immediately. */
void http_client_adopt(struct http_client *hc, struct conn *c);
