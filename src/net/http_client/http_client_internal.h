/* Declarations shared by the files in src/net/http_client: http_client.c (the connection and its queue of calls),
 * http_call.c (one call), http_dial.c (tunneled connections) and http_response.c (the response parser). */
#pragma once

#include "base/buf.h"
#include "base/list.h"
#include "net/http1/http1_parser.h"
#include "net/http_client/http_client.h"

#include <uv.h>

/* The parser state for the response that is being received. */
struct http_response {
    struct http1_parser parser;
    struct http_call *call;
    bool complete, in_value;
    /* The header lines of the response. The buffer is reused for the next response. */
    struct buf head;
};

struct http_client {
    unsigned connect_ms;
    struct uv_loop_s *loop;
    /* The server's "host:port", and the value of the Host header, which is NULL to use `address`. */
    char *address, *host;
    /* The name to verify in the server's certificate, or NULL to use the host in `address`. */
    char *tls_name;
    struct tls_config *tls;
    /* The dialer that opens connections, or NULL to connect directly. */
    const struct http_dialer *dialer;
    struct conn *conn; /* The current connection, or NULL if the next call has to open one. */
    /* The connection has been established, so the server may have received the request. */
    bool opened;
    bool reused; /* The connection has already served an earlier call. */
    bool closing;
    struct http_response response;
    struct http_call *current;
    struct list queue;
    /* The failed calls, in order, whose `done` callbacks the `deferred` timer will run. */
    struct http_call *failed, **last_failed;
    uv_timer_t deferred;
};

struct http_call {
    struct http_client *client;
    struct list link; /* Links the call into the client's queue. */
    struct http_call *next_failed;
    struct http_call_events events;
    void (*upgraded)(struct http_call *c, struct conn *conn, struct str rest);
    void (*sent)(struct http_call *c);
    void *data;
    unsigned timeout_ms;
    struct buf request;
    /* The error, which is set when the call moves to the client's `failed` list. */
    struct error err;
    bool is_head;
    bool idempotent; /* The request may be retried if the connection is lost. */
    bool retried, response_begun;
    bool is_upload, is_chunked;
    bool is_writing; /* The last part of the upload has not been written yet. */
};

/* Fails the call. Its `done` callback runs later from the event loop, because the call's owner may be on the stack. */
void http_call_fail(struct http_call *call, int code, const char *text);
/* Starts the next queued call, unless a call is already running. */
void http_client_next(struct http_client *hc);
/* Detaches the running call from the client and returns it, or returns NULL if there is none. */
struct http_call *http_client_take_call(struct http_client *hc);
/* Closes the connection gracefully or aborts it. The client may open a new one immediately. */
void http_client_drop_conn(struct http_client *hc, bool gracefully);

struct conn_target;
struct conn_events;
/* Opens a connection like conn_connect, but over a route that the dialer chooses. */
struct conn *http_dial(const struct http_dialer *dialer, struct uv_loop_s *loop,
                       const struct conn_target *target, const struct conn_events *events,
                       void *owner);

void http_response_begin(struct http_response *r, struct http_call *call);
/* Parses `n` bytes of the response, where n == 0 signals the end of the stream. Returns false if the response is
 * malformed. If r->complete is set afterward, the response ended after *used bytes. */
MUST_CHECK bool http_response_parse(struct http_response *r, const char *bytes, size_t n,
                                    size_t *used);
