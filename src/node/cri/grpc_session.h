/* One gRPC call as bytes: what to send, and what the received bytes mean. Without I/O, so that tests
 * and the fuzzer can give it any bytes in any pieces. */
#ifndef LOGSHIP_NODE_CRI_GRPC_SESSION_H
#define LOGSHIP_NODE_CRI_GRPC_SESSION_H

#include "node/cri/grpc.h"

#include <stdbool.h>

struct grpc_session;
/* request->timeout_ms is told to the server. */
struct grpc_session *grpc_session_new(const struct grpc_request *request);
void grpc_session_free(struct grpc_session *s);

/* The next bytes to send; valid until the next call of this function. Empty: nothing for now. */
struct str grpc_session_output(struct grpc_session *s);
void grpc_session_input(struct grpc_session *s, struct str bytes);
/* True once nothing more can follow: the answer is complete, or the peer broke the rules. */
bool grpc_session_is_done(const struct grpc_session *s);
int grpc_session_status(const struct grpc_session *s); /* the server's; -1: none */
/* Appends the answer's message, or returns the error of grpc_call. Before the session is done: the
 * server went away. */
int grpc_session_result(const struct grpc_session *s, struct buf *answer, struct error *err);

#endif
