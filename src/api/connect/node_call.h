/* Forwards a request to the HTTP server of a node, and streams the response to the client as it arrives. A failure
 * before the response starts is reported as a Status. */
#pragma once

#include "api/connect/html_links.h"
#include "api/server/request.h"
#include "base/buf.h"

enum node_call_kind {
    NODE_CALL_LOG,
    NODE_CALL_STREAM, /* The connection is upgraded to another protocol. */
    NODE_CALL_PROXY,  /* Every response is passed to the client, including errors. */
};

/* The state of one forwarded request. Strings that are not set are NULL. */
struct node_call {
    enum node_call_kind kind;
    struct buf target; /* The path and query to request from the node. */
    istr node;         /* A stream's node, kept here while its access record is written. */
    bool to_kubelet;   /* The node runs a kubelet instead of Logship's agent. */
    /* These two fields are set for a stream whose protocol the container runtime does not support. */
    const struct http_translation *translation;
    struct stream_translator *translator;
    /* The length of the prefix of `target` that only Logship's node agent understands. This field and those after it
     * are used only for proxy requests. */
    size_t prefix_length;
    bool to_pod, is_https;
    bool peer_is_allowed; /* A master may connect to the pod's address (proto/node/reach.h). */
    char *headers;        /* Additional header lines to send to the pod. */
    char *base;           /* The path under which the client sees the pod's root path. */
    /* The Host header of the client's request, and the pod's address with its port. */
    char *host, *peer;
    struct html_links links; /* Rewrites the links if the response is an HTML page. */
    /* The remaining fields are used only when proxying to a service. */
    char *port_name;
    /* The port of the chosen pod, and the number of failed attempts to find a pod. */
    unsigned port, tries;
};
/* Creates the call and stores it as the request's state. Returns NULL, after sending an error response, if this server
 * cannot connect to nodes. */
struct node_call *node_call_new(struct request *r, enum node_call_kind kind);
/* Sends the request to this node. */
void node_call_start(struct request *r, struct str node);
