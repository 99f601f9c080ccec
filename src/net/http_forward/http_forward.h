/* A reverse proxy for individual requests. It forwards a request to another HTTP server and streams the response back.
 * Masters use it to reach nodes, and nodes use it to reach containers. An upload (http_is_upload) is streamed too.
 *
 * If the server switches protocols (101), as for exec or a WebSocket, bytes are copied between the two connections
 * until one of them closes. Data that was already received is still delivered. A slow reader applies backpressure to
 * the other side, so little is buffered.
 *
 * Hop-by-hop headers are not forwarded. Neither are the client's credentials, which were meant for this server. All
 * calls and callbacks run on the event loop's thread, and callbacks come from the loop. */
#pragma once

#include "net/http_server/http_server.h"

/* How to handle the server's response. FORWARD_REFUSE withholds it, and the caller responds in the `refused` callback.
 * FORWARD_PASS forwards it unchanged. FORWARD_CHANGE forwards it, but passes the body through the `change` callback. */
enum http_forward_action { FORWARD_REFUSE, FORWARD_PASS, FORWARD_CHANGE };

/* The events for a struct http_translation, which converts between a client that requests a WebSocket and a server that
 * speaks another streaming protocol. */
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
    /* The WebSocket subprotocol to accept, from those that the client offered. */
    const char *websocket_protocol;
    /* The protocol to request from the server, in the Upgrade header of a POST. */
    const char *server_upgrade;
    const char *server_headers; /* Additional header lines for the request to the server. */
    /* Handles one event by appending the bytes for each side to `out`. If it returns false, both connections are closed
     * after that output. */
    bool (*translate)(void *ctx, enum http_translation_event event, struct str bytes,
                      struct http_translated *out);
};

struct http_forward_options {
    struct uv_loop_s *loop;
    /* An idle client to use instead of creating one from `address`, `tls` and `host`, or NULL. The caller may use it
     * again after the `ended` callback. */
    struct http_client *client;
    const char *address; /* The server as "host:port". */
    /* An open connection to the server, or NULL to open one. The forwarding takes ownership of it. */
    struct conn *conn;
    /* The dialer that finds a route to `address` (net/http_client/http_dial.h), or NULL to connect directly. */
    const struct http_dialer *dialer;
    struct tls_config *tls; /* The TLS configuration, or NULL for plain TCP. */
    /* The name to verify in the server's certificate, or NULL to use the host in `address`. */
    const char *tls_name;
    const char *target;  /* The request target for the server, as "path?query". */
    const char *host;    /* The Host header for the server, or NULL to forward the client's. */
    const char *headers; /* Additional header lines for the server, or NULL. */
    /* A NULL-terminated list of client headers that must not be forwarded, or NULL. A name that ends in a dash matches
     * every header with that prefix. */
    const char *const *without;
    bool tell_client; /* If true, the client's address is appended to X-Forwarded-For. */
    unsigned idle_ms; /* The forwarding is aborted if no data is transferred for this long. */
    /* For http_forward_bytes, the timeout for connecting. 0 selects the default of 10 seconds. */
    unsigned connect_ms;
    /* For http_forward_bytes, whether both connections are hops of a tunnel (conn_set_tunneled). */
    bool is_tunnel;
    /* The protocol translation to apply, or NULL. It must outlive the forwarding. */
    const struct http_translation *translation;

    void *ctx;
    /* Called when a response other than 101 starts, to decide how it is handled. It may modify the header lines. If
     * this callback is NULL, every response is forwarded. */
    enum http_forward_action (*response)(void *ctx, int status, struct buf *headers);
    /* With FORWARD_CHANGE, transforms part of the body and appends the result for the client to `out`. It may hold
     * bytes back until the next call. The final call has bytes.p == NULL. */
    void (*change)(void *ctx, struct str bytes, struct buf *out);
    /* Called when nothing has been sent to the client. The caller owns the exchange again and must respond to it. If
     * `status` is 0, the server did not respond and `err` says why. Otherwise `text` is the start of the server's
     * response body. */
    void (*refused)(void *ctx, struct http_exchange *x, int status, struct str text,
                    const struct error *err);
    void (*ended)(void *ctx); /* The last callback, which is always called. */
};
/* Forwards the request. It takes over the exchange, including its http_set_data slot. The strings in `options` are
 * copied. */
void http_forward(struct http_exchange *x, const struct http_forward_options *options);
/* Connects a client that requests a protocol upgrade to a TCP server that does not speak HTTP. It takes over the
 * exchange like http_forward, responds with 101, and then copies bytes in both directions. It uses only the options
 * loop, address, idle_ms, connect_ms, is_tunnel, ctx, refused and ended. */
void http_forward_bytes(struct http_exchange *x, const struct http_forward_options *options);

/* Returns whether the client requests a protocol upgrade, and stores the protocol's name in *to. */
bool http_wants_upgrade(const struct http_exchange *x, struct str *to);
