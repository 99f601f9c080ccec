/* Inline forms of two functions of base/buf.h, for encoders that append a few bytes at a time. */
#pragma once

#include "base/buf.h"

static inline char *buf_reserve_inline(struct buf *b, size_t extra)
{
    return b->cap - b->len > extra ? b->data + b->len : buf_reserve(b, extra);
}

static inline void buf_putc_inline(struct buf *b, char c)
{
    char *to = buf_reserve_inline(b, 1);
    b->len++;
    to[0] = c;
    to[1] = '\0';
}
