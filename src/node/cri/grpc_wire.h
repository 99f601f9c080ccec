/* The parts of gRPC's wire format that clients and servers share. */
#pragma once

#include "base/buf.h"

#include <nghttp2/nghttp2.h>

/* Each message follows a byte that says whether it is compressed, and its length. */
enum { GRPC_PREFIX = 5 };

static inline void grpc_wire_put(struct str message, struct buf *out)
{
    size_t n = message.n;
    const char prefix[GRPC_PREFIX] = {0, (char)(n >> 24), (char)(n >> 16), (char)(n >> 8), (char)n};
    buf_append(out, prefix, GRPC_PREFIX);
    buf_append(out, str_not_null(message.p), n);
}

/* Returns the length of the first message. The buffer must hold at least its prefix. */
static inline size_t grpc_wire_length(const struct buf *b)
{
    const unsigned char *p = (const unsigned char *)b->data;
    return (size_t)p[1] << 24 | (size_t)p[2] << 16 | (size_t)p[3] << 8 | p[4];
}

static inline nghttp2_nv grpc_wire_header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}
