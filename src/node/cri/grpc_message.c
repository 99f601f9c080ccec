#include "node/cri/grpc_message.h"

void grpc_message_pack(const void *message, struct buf *out)
{
    size_t n = protobuf_c_message_get_packed_size(message);
    protobuf_c_message_pack(message, (uint8_t *)buf_reserve(out, n + 1));
    out->len += n;
}

void *grpc_message_unpack(const ProtobufCMessageDescriptor *type, struct str bytes)
{
    return protobuf_c_message_unpack(type, NULL, bytes.n, (const uint8_t *)str_not_null(bytes.p));
}

void grpc_message_free(void *message)
{
    if (message) protobuf_c_message_free_unpacked(message, NULL);
}

int grpc_call_message(const struct grpc_request *request, const void *message,
                      const ProtobufCMessageDescriptor *answer_type, void *answer,
                      struct error *err)
{
    buf_auto struct buf sent = BUF_INIT, received = BUF_INIT;
    struct grpc_request call = *request;
    if (message) grpc_message_pack(message, &sent);
    call.message = buf_str(&sent);
    int rc = grpc_call(&call, answer ? &received : NULL, err);
    if (rc < 0 || !answer) return rc;
    void *unpacked = grpc_message_unpack(answer_type, buf_str(&received));
    if (!unpacked)
        return error_set(err, E_IO, "the response to %s is not valid", strrchr(call.path, '/') + 1);
    /* `answer` points to a pointer of the specific response type. */
    memcpy(answer, &unpacked, sizeof unpacked);
    return 0;
}
