/* Functions for hot paths that read the next msgpack value if it has the expected type. The shortest encoding of a
 * value is read inline, without a function call.
 *
 * Each function returns false if the value has another type or is damaged. The cursor may have moved in that case,
 * except with mp_take_nil and mp_take_short, which leave it in place. */
#pragma once

#include "proto/codec/mp_pairs.h"

/* Reads the next scalar, or only the count of an array or map. Returns false if the value has another type. */
static inline bool mp_take_header(struct mp_cursor *c, enum mp_type type, struct mp *out)
{
    return mp_step(c, out) && out->type == type;
}

/* Reads a one-byte header, which is the most common form. If the next byte is `first` plus a number of at most `most`,
 * this consumes the byte and stores that number in *out. */
static inline bool mp_take_short(struct mp_cursor *c, unsigned first, unsigned most, uint32_t *out)
{
    if (c->p == c->end || (unsigned char)*c->p - first > most) return false;
    *out = (unsigned char)*c->p++ - first;
    return true;
}

static inline bool mp_take_nil(struct mp_cursor *c)
{
    uint32_t none;
    return mp_take_short(c, 0xc0, 0, &none);
}

static inline bool mp_take_array(struct mp_cursor *c, uint32_t *count)
{
    struct mp v;
    if (mp_take_short(c, 0x90, 15, count)) return true;
    if (!mp_take_header(c, MP_ARRAY, &v)) return false;
    *count = v.count;
    return true;
}

static inline bool mp_take_str(struct mp_cursor *c, struct str *out)
{
    struct mp v;
    if (mp_take_short_str(c, out)) return true;
    if (!mp_take_header(c, MP_STR, &v)) return false;
    *out = v.s;
    return true;
}

static inline bool mp_take_int(struct mp_cursor *c, int64_t *out)
{
    struct mp v;
    uint32_t small;
    if (mp_take_short(c, 0, 127, &small))
        *out = small;
    else if (mp_take_header(c, MP_INT, &v))
        *out = v.i;
    else
        return false;
    return true;
}

static inline bool mp_take_uint(struct mp_cursor *c, uint64_t *out)
{
    struct mp v;
    uint32_t small;
    if (mp_take_short(c, 0, 127, &small))
        *out = small;
    else if (mp_step(c, &v) && (v.type == MP_UINT || (v.type == MP_INT && v.i >= 0)))
        *out = v.type == MP_UINT ? v.u : (uint64_t)v.i;
    else
        return false;
    return true;
}

static inline bool mp_take_bool(struct mp_cursor *c, bool *out)
{
    struct mp v;
    if (!mp_take_header(c, MP_BOOL, &v)) return false;
    *out = v.b;
    return true;
}
