/* Reads the fields of a msgpack array in sequence, for parsing the frames that masters exchange. The first missing or
 * invalid field clears `ok` and all later reads return 0, so the caller checks `ok` only once, at the end. */
#pragma once

#include "proto/codec/mp.h"

/* The limit for indexes, terms and offsets. The sum of two cannot overflow. */
#define NUMBER_MAX (UINT64_MAX >> 2)

struct fields {
    struct mp_iter it;
    bool ok;
};

static inline struct mp fields_next(struct fields *f)
{
    if (f->ok && mp_iter_next(&f->it)) return f->it.value;
    f->ok = false;
    return (struct mp){.type = MP_END};
}

static inline uint64_t fields_number(struct fields *f)
{
    struct mp v = fields_next(f);
    if (v.type != MP_INT || v.i < 0 || (uint64_t)v.i > NUMBER_MAX) {
        f->ok = false;
        return 0;
    }
    return (uint64_t)v.i;
}

static inline int64_t fields_signed(struct fields *f)
{
    struct mp v = fields_next(f);
    if (v.type != MP_INT) f->ok = false;
    return f->ok ? v.i : 0;
}

/* Unlike fields_number, this accepts all 64-bit values. */
static inline uint64_t fields_nonce(struct fields *f)
{
    struct mp v = fields_next(f);
    if (v.type == MP_UINT) return v.u;
    if (v.type != MP_INT || v.i < 0) f->ok = false;
    return f->ok ? (uint64_t)v.i : 0;
}

static inline bool fields_bool(struct fields *f)
{
    struct mp v = fields_next(f);
    if (v.type != MP_BOOL) f->ok = false;
    return f->ok && v.b;
}

static inline struct str fields_bin(struct fields *f, size_t max)
{
    struct mp v = fields_next(f);
    if (v.type != MP_BIN || v.s.n > max) f->ok = false;
    return f->ok ? v.s : (struct str){NULL, 0};
}
