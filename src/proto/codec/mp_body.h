/* Finds the items of a decoded container. This header is internal to the msgpack reader. */
#pragma once

#include "base/work.h"
#include "proto/codec/mp.h"

/* Returns a cursor over the items of an array or map. Its pointers are NULL for any other value. */
static inline struct mp_cursor mp_body(const struct mp *v)
{
    work_add(2 * WORK_STEP);
    if ((v->type != MP_ARRAY && v->type != MP_MAP) || !v->raw.n) return (struct mp_cursor){0};
    unsigned char tag = (unsigned char)*v->raw.p;
    /* The tags 0xdc and 0xde are followed by a 2-byte count, and 0xdd and 0xdf by a 4-byte count. */
    size_t head = tag < 0xa0 ? 1 : tag & 1 ? 5 : 3;
    if (head > v->raw.n) return (struct mp_cursor){0};
    return (struct mp_cursor){v->raw.p + head, v->raw.p + v->raw.n};
}
