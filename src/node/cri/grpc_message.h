/* Makes gRPC calls with the message types that protobuf-c generates. */
#pragma once

#include "node/cri/grpc.h"

#include <protobuf-c/protobuf-c.h>

/* Appends the encoded message. */
void grpc_message_pack(const void *message, struct buf *out);
/* Returns the decoded message, or NULL if the bytes are not valid. The caller frees it with grpc_message_free. */
void *grpc_message_unpack(const ProtobufCMessageDescriptor *type, struct str bytes);
void grpc_message_free(void *message); /* `message` may be NULL. */
/* Works like grpc_call, but sends `message`, or an empty one for NULL. Unless `answer` is NULL, a pointer to the
 * decoded response is stored in *answer. */
MUST_CHECK int grpc_call_message(const struct grpc_request *request, const void *message,
                                 const ProtobufCMessageDescriptor *answer_type, void *answer,
                                 struct error *err);
