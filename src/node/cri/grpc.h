/* A client for gRPC calls with one request, over HTTP/2 without TLS. It is used for container runtimes, CSI drivers,
 * device plugins and gRPC health probes.
 *
 * Each call opens its own connection, which costs a fraction of a millisecond. A call blocks its thread, and any number
 * of calls may run concurrently. Closing the connection tells the server to abandon the work. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* The size limit for requests and responses. containerd has the same limit. */
enum { GRPC_MESSAGE_MAX = 16 * 1024 * 1024 };

struct grpc_request {
    /* The path of a Unix socket, or an address such as "10.1.2.3:80" or "[fd00::1]:80". Host names are not
     * supported. */
    const char *address;
    const char *path;       /* The method, in the form "/package.Service/Method". */
    struct str message;     /* The request, encoded as protobuf. */
    const char *user_agent; /* The User-Agent header, or NULL. */
    /* The containerd namespace for a call to containerd's native API, or NULL. */
    const char *containerd_namespace;
    unsigned timeout_ms; /* The deadline for the whole call, or 0 for none. */
    /* A descriptor that cancels the call when it becomes readable, or 0 for none. */
    int cancel;
    int *status; /* Receives the gRPC status if the server sent one. It may be NULL. */
    /* If this is set, the response is a stream, and each of its messages is passed here instead of to `answer`. The
     * function returns false for a message that is not valid, which fails the call. */
    bool (*on_message)(void *ctx, struct str message);
    void *ctx;
};

/* Performs the call, and appends the response message to `answer`, which may be NULL.
 *
 * Returns E_CLOSED if nothing listens at the address or the server disconnected. Returns E_TIMEOUT if the deadline
 * passed and E_GONE if the call was canceled, whether on this side or on the server. E_NOTFOUND, E_INVALID, E_EXISTS,
 * E_DENIED, E_TOOBIG and E_UNSUPPORTED (no such method) reflect the server's status, and carry its message. Every other
 * failure is E_IO. */
int grpc_call(const struct grpc_request *request, struct buf *answer, struct error *err);
