/* A gRPC server for unary calls on a Unix socket. It runs on an event loop, and only that loop's thread may use it. */
#pragma once

#include "node/cri/grpc_responder.h"

#include <uv.h>

struct grpc_listener;
/* Serves the listening socket `fd`, which it takes over even if it fails. */
MUST_CHECK int grpc_listener_open(uv_loop_t *loop, int fd, struct grpc_service service,
                                  struct grpc_listener **out, struct error *err);
/* Closes the socket and its connections. The loop frees them later. `l` may be NULL. */
void grpc_listener_close(struct grpc_listener *l);
