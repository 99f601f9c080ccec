/* Unary gRPC calls: one message there, one back, over HTTP/2 without TLS. For container runtimes
 * and for gRPC health probes.
 *
 * Each call has a connection of its own, which costs a fraction of a millisecond, blocks its
 * thread, and may run beside any number of others. Closing the connection tells the server that its
 * work is no longer wanted. */
#ifndef LOGSHIP_NODE_CRI_GRPC_H
#define LOGSHIP_NODE_CRI_GRPC_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

enum { GRPC_MESSAGE_MAX = 16 * 1024 * 1024 }; /* of requests and answers, as in containerd */

struct grpc_request {
    const char *address;    /* a unix socket's path, "10.1.2.3:80" or "[fd00::1]:80"; no names */
    const char *path;       /* "/package.Service/Method" */
    struct str message;     /* protobuf */
    const char *user_agent; /* or NULL */
    const char *containerd_namespace; /* for calls of containerd's own API, or NULL */
    unsigned timeout_ms;              /* for all of it; 0: none */
    int cancel;  /* a descriptor that becomes readable when the call is to end; 0: none */
    int *status; /* or NULL: gets the server's gRPC status, if it has sent one */
};

/* Appends the answer's message. answer may be NULL.
 *
 * E_CLOSED: nobody listens there, or the server went away. E_TIMEOUT, E_GONE: this side's deadline
 * or `cancel`, or the server says so. E_NOTFOUND, E_INVALID, E_EXISTS, E_DENIED, E_TOOBIG and
 * E_UNSUPPORTED (no such method): the server's answer, with its text. E_IO: all else. */
int grpc_call(const struct grpc_request *request, struct buf *answer, struct error *err);

#endif
