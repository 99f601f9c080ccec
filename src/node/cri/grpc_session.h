/* The protocol state of one gRPC call. It produces the bytes to send and interprets the bytes that are received. It
 * does no I/O, so that tests and the fuzzer can feed it arbitrary bytes in arbitrary chunks. */
#pragma once

#include "node/cri/grpc.h"

struct grpc_session;
/* Creates the session for one call. request->timeout_ms is sent to the server as the call's deadline. */
struct grpc_session *grpc_session_new(const struct grpc_request *request);
void grpc_session_free(struct grpc_session *s);

/* Returns the next bytes to send, or an empty string if there are none yet. They are valid until the next call. */
struct str grpc_session_output(struct grpc_session *s);
void grpc_session_input(struct grpc_session *s, struct str bytes);
/* Returns true once no more input is expected, because the response is complete or the peer violated the protocol. */
bool grpc_session_is_done(const struct grpc_session *s);
/* Returns the gRPC status that the server sent, or -1 if there is none. */
int grpc_session_status(const struct grpc_session *s);
/* Appends the response message, or returns an error as described for grpc_call. If the session is not done yet, the
 * error says that the server disconnected. */
int grpc_session_result(const struct grpc_session *s, struct buf *answer, struct error *err);
