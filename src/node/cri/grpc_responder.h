/* The protocol state of one connection to a gRPC server with unary methods. It does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

enum { GRPC_SERVED_REQUEST_MAX = 64 * 1024 };

struct grpc_service {
    /* Handles a call of the method `path` without blocking, and appends the response message. An error becomes the
     * gRPC status that grpc_call maps back to it. */
    int (*handle)(void *ctx, struct str path, struct str request, struct buf *response,
                  struct error *err);
    void *ctx;
};

struct grpc_responder;
struct grpc_responder *grpc_responder_new(struct grpc_service service);
void grpc_responder_free(struct grpc_responder *r);
/* Takes received bytes, handles the calls that they complete, and appends the bytes to send. Returns false if the
 * connection must be closed. */
MUST_CHECK bool grpc_responder_input(struct grpc_responder *r, struct str bytes, struct buf *out);
