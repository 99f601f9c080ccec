/* A reverse proxy for single requests: passes a request on to another HTTP server, and the response
 * back as it comes. Masters reach nodes with it, and nodes reach containers.
 *
 * If the server switches protocols (101), as for exec or a WebSocket, both connections become byte
 * streams that are copied to each other until one of them ends; what was received before is still
 * delivered. Whoever reads slowly slows the other side down: little is buffered.
 *
 * Headers that concern a single connection stay behind, and so do the client's credentials, which
 * were meant for this server. Runs on the loop's thread; events come from the loop. */
#ifndef LOGSHIP_NET_HTTP_FORWARD_HTTP_FORWARD_H
#define LOGSHIP_NET_HTTP_FORWARD_HTTP_FORWARD_H

#include "net/http_server/http_server.h"

/* What becomes of a response: the caller answers instead (`refused` follows); it is passed on; its body
 * goes through `change` on the way. */
enum http_forward_way { FORWARD_REFUSE, FORWARD_PASS, FORWARD_CHANGE };

/* Stands between a client that asks for a WebSocket and a server that gets another protocol. */
enum http_translation_event {
    TRANSLATE_BEGIN,
    TRANSLATE_FROM_CLIENT,
    TRANSLATE_FROM_SERVER,
    TRANSLATE_SERVER_ENDED,
};
struct http_translated {
    struct buf to_client, to_server;
};
struct http_translation {
    const char *websocket_protocol; /* the client's offer that is accepted */
    const char *server_upgrade;     /* the protocol that the server is asked for, with POST */
    const char *server_headers;     /* further lines for the server */
    /* Appends what both sides get. False: both connections end after that. */
    bool (*translate)(void *ctx, enum http_translation_event event, struct str bytes,
                      struct http_translated *out);
};

struct http_forward_options {
    struct uv_loop_s *loop;
    /* Instead of the next four: a client without a call, which is the caller's again when all has ended. */
    struct http_client *client;
    const char *address; /* host:port */
    const struct http_dialer
        *dialer;            /* finds the way to the address (http_client/http_dial.h), or NULL */
    struct tls_config *tls; /* NULL: plain TCP */
    const char *tls_name; /* the name in the server's certificate; NULL: the host of the address */
    const char *target;   /* path?query */
    const char *host;     /* for the Host header; NULL: the client's */
    const char *headers;  /* further lines for the server, or NULL */
    /* Headers of the client that the server does not get: NULL-terminated, or NULL. A name that ends in a dash
     * stands for all that begin so. */
    const char *const *without;
    bool tell_client;                           /* name the client's address in X-Forwarded-For */
    unsigned idle_ms;                           /* gives up when no byte moves for so long */
    const struct http_translation *translation; /* NULL: none. It must outlive the forwarding. */

    void *ctx;
    /* A response begins, other than 101. Its header lines may be changed. NULL: all are passed
     * on. */
    enum http_forward_way (*response)(void *ctx, int status, struct buf *headers);
    /* Appends what the client gets for these bytes of the body. May hold some back until the next
     * call; bytes.p == NULL: there is none. */
    void (*change)(void *ctx, struct str bytes, struct buf *out);
    /* The client has got nothing: the exchange is the caller's again, and has to be answered.
     * status 0: no response, as err says; else `text` is the beginning of its body. */
    void (*refused)(void *ctx, struct http_exchange *x, int status, struct str text,
                    const struct error *err);
    void (*ended)(void *ctx); /* the last event, always */
};
/* Takes over the exchange, whose http_set_data it uses. Texts are copied. */
void http_forward(struct http_exchange *x, const struct http_forward_options *options);
/* The same for a client that asks for another protocol, which `address` speaks without HTTP: the response is 101, and
 * the bytes behind it are copied. Of the options only loop, address, idle_ms, ctx, refused and ended count. */
void http_forward_bytes(struct http_exchange *x, const struct http_forward_options *options);

/* True: the client asks for another protocol; *to is its name. */
bool http_wants_upgrade(const struct http_exchange *x, struct str *to);

#endif
