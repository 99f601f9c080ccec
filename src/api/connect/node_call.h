/* Requests that the server of a node answers. Its response goes to the client as it comes; what goes
 * wrong before that becomes a Status. */
#ifndef LOGSHIP_API_CONNECT_NODE_CALL_H
#define LOGSHIP_API_CONNECT_NODE_CALL_H

#include "api/connect/html_links.h"
#include "api/server/request.h"
#include "base/buf.h"

enum node_call_kind {
    NODE_CALL_LOG,
    NODE_CALL_STREAM, /* the connection changes its protocol */
    NODE_CALL_PROXY,  /* every response is passed on, also errors */
};

/* The state of a request. Unset texts are NULL. */
struct node_call {
    enum node_call_kind kind;
    struct buf target; /* path and query at the node */
    istr node;         /* of a stream, while it is recorded */
    /* Of a stream whose protocol the runtime does not know: */
    const struct http_translation *translation;
    struct stream_translator *translator;
    /* Of proxies: */
    size_t prefix_length; /* of the beginning of `target` that only Logship's agent understands */
    bool to_pod, is_https;
    bool peer_is_allowed; /* A master may connect to the pod's address (proto/node/reach.h). */
    char *headers;        /* further lines for the pod */
    char *base;           /* the client's path for the root of the pod's paths */
    char *host, *peer; /* the server's name in the client's request; the pod's address with port */
    struct html_links links; /* of the page that passes by */
    /* Of proxies to services: */
    char *port_name;
    unsigned port, tries; /* port: at the pod that was chosen */
};
/* NULL: answered, since this server has no way to nodes. */
struct node_call *node_call_new(struct request *r, enum node_call_kind kind);
/* Sends the request to this node. */
void node_call_start(struct request *r, struct str node);

#endif
