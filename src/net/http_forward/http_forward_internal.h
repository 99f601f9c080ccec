/* Declarations shared by the files in src/net/http_forward.
 *
 *   http_forward.c    forwards the request and its response
 *   http_join.c       copies between the two connections after a protocol upgrade
 *   http_bytes.c      connects a client to a TCP port that does not speak HTTP
 *   http_headers.c    decides which headers are forwarded */
#pragma once

#include "net/conn/conn.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"

enum {
    /* The number of bytes that may be queued for a slow receiver before the sender is paused. */
    FORWARD_AHEAD = 256 * 1024,
    FORWARD_REFUSAL_MAX = 4096,
};

/* The state of one forwarded request. It is freed when `x`, `call`, `raw` and `server` are all NULL. */
struct http_forward {
    /* A shallow copy of the caller's options. Its strings must not be used later. */
    struct http_forward_options options;
    struct http_exchange *x;
    struct http_call *call;
    struct http_raw *raw; /* The connection to the client after a protocol upgrade. */
    /* The connection to the server, or NULL. http_forward sets it after a protocol upgrade, whereas http_forward_bytes
     * sets it as soon as it starts connecting. */
    struct conn *server;
    struct http_client *client;
    int status;
    enum http_forward_action way;
    /* The start of the body of a response that is withheld from the client. */
    struct buf refusal;
    /* The output buffers of the translation, which are kept in order to reuse their memory. */
    struct http_translated translated;
};

/* Calls the `ended` callback and frees `f` if all its connections and calls have ended. */
void http_forward_check_end(struct http_forward *f);
/* Returns the exchange to the caller through the `refused` callback. */
void http_forward_refuse(struct http_forward *f, const struct error *err);

/* Responds to the client with 101 and the header `lines`, and then copies bytes between client and server. `rest` holds
 * bytes that the server has already sent (http_join.c). */
void http_join(struct http_forward *f, struct conn *server, struct str lines, struct str rest);

/* Returns whether a header name is in `names`, ignoring case. The list is NULL-terminated and may itself be NULL. An
 * entry that ends in a dash matches every name with that prefix. It does no I/O (http_headers.c). */
bool http_name_is_among(const char *const *names, struct str name);
/* Appends the header lines that may be forwarded. Hop-by-hop headers, malformed headers and those listed in `without`
 * are dropped. */
void http_headers_filter(struct str lines, const char *const *without, struct buf *out);
/* Returns whether the comma-separated list contains the word, ignoring case. */
bool http_list_has(struct str list, struct str word);
