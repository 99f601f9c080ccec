/* Internal to src/net/http_forward:
 *
 *   http_forward.c    the request and its response
 *   http_join.c       the two connections after a change of protocol
 *   http_bytes.c      a client who speaks with a port that knows no HTTP
 *   http_headers.c    which headers are passed on */
#ifndef LOGSHIP_NET_HTTP_FORWARD_HTTP_FORWARD_INTERNAL_H
#define LOGSHIP_NET_HTTP_FORWARD_HTTP_FORWARD_INTERNAL_H

#include "net/conn/conn.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"

enum {
    FORWARD_AHEAD = 256 * 1024, /* may be buffered for a slow receiver */
    FORWARD_REFUSAL_MAX = 4096,
};

/* Freed when all four connections and calls are NULL. */
struct http_forward {
    struct http_forward_options options; /* without its texts */
    struct http_exchange *x;
    struct http_call *call;
    struct http_raw *raw; /* the client's side after a change of protocol */
    struct conn *server;  /* the server's side */
    struct http_client *client;
    int status;
    enum http_forward_way way;
    struct buf refusal;                /* the beginning of a response that it does not get */
    struct http_translated translated; /* kept, so that its memory is used again */
};

void http_forward_check_end(struct http_forward *f); /* may free f */
/* The exchange is the caller's again. */
void http_forward_refuse(struct http_forward *f, const struct error *err);

/* http_join.c: answers the client with 101 and these header lines, and copies from now on. `rest` came from the
 * server. */
void http_join(struct http_forward *f, struct conn *server, struct str lines, struct str rest);

/* http_headers.c. Pure. Names are NULL-terminated, or NULL; one that ends in a dash stands for all that begin so. */
bool http_name_is_among(const char *const *names, struct str name);
/* Appends the lines that may be passed on: all but those of a connection, malformed ones, and those in `without`. */
void http_headers_filter(struct str lines, const char *const *without, struct buf *out);
/* Is the word in the comma-separated list? Ignores case. */
bool http_list_has(struct str list, struct str word);

#endif
