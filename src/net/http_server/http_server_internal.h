/* Internal to src/net/http_server.
 *
 *   http_server.c      listens, counts connections, stops
 *   http_drain.c       lets running requests finish before the process ends
 *   http_session.c     one connection: its requests in order, and its deadlines
 *   http_parse.c       bytes -> exchange; rejects malformed requests
 *   http_line_ends.c   checks the line ends, which the parser does not
 *   http_target.c      path and query parameters
 *   http_limits.c      memory of incomplete requests; error responses of the server itself
 *   http_exchange.c    the request as its handler sees it
 *   http_reply.c       responses, whole or streamed
 *   http_websocket.c   responses that are WebSockets
 *   http_raw.c         connections that a handler has taken over
 *   http2_*.c          connections that speak HTTP/2 (http2.h) */
#ifndef LOGSHIP_NET_HTTP_SERVER_HTTP_SERVER_INTERNAL_H
#define LOGSHIP_NET_HTTP_SERVER_HTTP_SERVER_INTERNAL_H

#include "base/arena.h"
#include "base/list.h"
#include "net/conn/conn.h"
#include "net/http_server/http_server.h"

#include <http_parser.h>
#include <time.h>

enum {
    HTTP_TARGET_MAX = 32 * 1024, /* `kubectl exec` puts whole scripts there */
    HTTP_HEAD_MAX = 256 * 1024,
    HTTP_FIELDS_MAX = 2000,         /* impersonation takes one header for each group */
    HTTP_PIPELINED_MAX = 64 * 1024, /* bytes of further requests kept while one is handled */
    HTTP_OVER_LIMIT_MAX = 1024,     /* connections over the limit that still get a 503 response */
    HTTP_SPARE_EXCHANGES = 64,
};

struct http_field {
    uint32_t name_at, name_n, value_at, value_n; /* in exchange->head */
};

struct http_param {
    struct str name, value;
};

/* A stream goes through all stages, a whole response skips STREAMING. A request that the server
 * refuses stays in READING. */
enum http_stage { HTTP_READING, HTTP_HANDLING, HTTP_STREAMING, HTTP_RESPONDED };

struct http_exchange {
    struct http_session *session;
    struct http2_stream *stream; /* NULL: HTTP/1.1 */
    struct http_exchange *next;  /* among the server's spare ones */
    struct buf head;             /* the target, then all names and values in order */
    uint32_t target_n;
    struct http_field *fields;
    unsigned field_count, field_cap;
    struct buf body;
    struct str path, query;
    struct http_param *params;
    unsigned param_count;
    struct arena *arena; /* NULL until it is needed */
    void *data;
    void (*destroy)(struct http_exchange *x, void *data);
    void (*drained)(struct http_exchange *x);
    struct http_websocket *websocket; /* the response is one; or NULL */
    struct http_observer *observer;   /* or NULL */
    enum http_stage stage;
    enum http_method method;
    int status;        /* of the response; 0: none has begun */
    unsigned stall_ms; /* 0: the server's */
    bool keep_alive, http10, is_head, chunked, params_parsed;
    bool ends_with_client; /* also before it has its response */
    bool endless;          /* see http_mark_endless */
};

enum http_part { HTTP_HEAD_PART, HTTP_BODY, HTTP_CHUNK };
/* The state of the checks in http_line_ends.c. */
struct http_line_ends {
    const char *cursor; /* the bytes before it are checked */
    char last;          /* the byte before the cursor, if it separates parts */
    bool after_chunk;
};

struct http_session {
    struct http_server *server;
    struct list link;
    struct list incomplete;  /* in the server's list while the request is incomplete */
    size_t incomplete_bytes; /* memory of the incomplete request */
    struct conn *conn;
    struct http2 *http2; /* NULL: HTTP/1.1, whose state the following is */
    http_parser parser;
    struct http_line_ends line_ends;
    struct http_exchange *x; /* NULL: idle */
    struct http_raw *raw;
    struct buf pipelined;   /* bytes after the present request */
    uint64_t wait_until_ms; /* A draining server waits so long for it, even without a request. */
    unsigned short reject_with; /* the status to refuse the request with; 0: none */
    bool value_last, complete, over_limit, eof;
};

struct http_raw {
    struct http_session *session;
    struct http_raw_events events;
    void *data;
    struct http_observer *observer; /* of the exchange that it was, or NULL */
    bool closing, paused;
};

struct http_server {
    struct http_server_options options;
    struct conn_listener *listener; /* NULL: it accepts no more connections */
    char *address;
    struct list sessions;
    unsigned session_count;
    struct list incomplete; /* sessions with an incomplete request, the oldest request first */
    size_t incomplete_bytes;
    struct http_exchange *spare;
    unsigned spare_count;
    time_t date_at;
    char date[40];
    bool draining, stopping, listener_closed;
    void (*stopped)(void *arg);
    void *stopped_arg;
};

/* http_session.c */
bool http_session_accepted(void *server, struct conn *c);
void http_session_end_response(struct http_session *s); /* the whole response is written */
/* From now on the client must read something every stall_ms. */
void http_session_watch_reader(struct http_session *s);
void http_session_stop(struct http_session *s);

/* http_server.c */
void http_server_session_closed(struct http_server *s);
void http_server_close_listener(struct http_server *s); /* may be called again */

/* http_drain.c. The connection is new (`ended` is NULL) or has just had a response, so its client
 * may be about to send a request. */
void http_drain_note_activity(struct http_session *s, const struct http_exchange *ended);

/* http_parse.c. http_parse returns 0 if more bytes are needed, 1 if s->x is complete, else the
 * status to refuse the request with. */
bool http_method_parse(struct str text, enum http_method *out);
/* Append to the head of a request, and return 0 or the status to refuse it with. */
int http_add_target(struct http_exchange *x, const char *at, size_t n);
int http_add_field(struct http_exchange *x, struct str name, struct str value);
/* 100: the client waits for that status before it sends its body. 417: it expects something unknown. Otherwise 0. */
int http_expectation(const struct http_exchange *x, bool has_body);
void http_parse_begin(struct http_session *s);
int http_parse(struct http_session *s, const char *bytes, size_t n, size_t *used);

/* http_line_ends.c. Check the bytes before `to`; or those before a part of the request, and step
 * over the part. False: malformed. */
bool http_line_ends_skip(struct http_line_ends *l, const char *to);
bool http_line_ends_content(struct http_line_ends *l, const char *at, size_t n,
                            enum http_part part);

/* http_exchange.c */
struct http_exchange *http_exchange_new(struct http_session *s);
void http_exchange_free(struct http_exchange *x); /* calls `destroy` */
void http_exchange_free_spare(struct http_server *server);
void http_tell_begun(struct http_exchange *x); /* tells the observer */
struct str http_field_name(const struct http_exchange *x, unsigned i);
struct str http_field_value(const struct http_exchange *x, unsigned i);
bool http_text_is(struct str text, const char *word); /* ignores case */

/* http_target.c. Returns 0 or the status to refuse the request with. */
int http_parse_target(struct http_exchange *x);

/* http_reply.c */
struct http_head {
    int status;
    const char *content_type, *headers;
    bool close;
};
struct buf *http_write_head(struct http_session *s, const struct http_head *head);
bool http_has_no_body(int status);
const char *http_date(struct http_server *s);

/* http_websocket.c. Append one message, or say that the connection ends as it should. */
void http_websocket_put(const struct http_exchange *x, const void *bytes, size_t n);
void http_websocket_put_end(const struct http_exchange *x);
void http_websocket_receive(const struct http_exchange *x, const char *bytes, size_t n);

/* http_raw.c */
void http_raw_closed(struct http_raw *r);

/* http_limits.c. http_refuse sends an error response and closes the connection. */
void http_refuse(struct http_session *s, int status);
/* The body of that response. Changes a status that has none of its own. */
char *http_refusal_body(int *status);
void http_incomplete_begin(struct http_session *s);
/* Counts what the request has grown by. Returns 0, or the status to refuse it with if incomplete
 * requests take too much memory. */
int http_incomplete_grow(struct http_session *s);
int http_incomplete_set(struct http_session *s, size_t bytes); /* likewise, of this size */
void http_incomplete_end(struct http_session *s);              /* may be called again */

#endif
