/* The pairs of a map, read front to back, for hot paths: less to hold and to copy than an mp_iter,
 * and nearly always no function call for a key. */
#ifndef LOGSHIP_PROTO_CODEC_MP_PAIRS_H
#define LOGSHIP_PROTO_CODEC_MP_PAIRS_H

#include "proto/codec/mp.h"

/* Reads a string of up to 31 bytes, whose length is in its first byte; nearly every key is one.
 * False: the next value is something else, or damaged, and the cursor stays. */
static inline bool mp_take_short_str(struct mp_cursor *c, struct str *out)
{
    enum { SHORT = 0xa0, SHORT_MAX = 31 };
    if (c->p >= c->end) return false;
    size_t n = (unsigned char)*c->p ^ SHORT;
    if (n > SHORT_MAX || (size_t)(c->end - c->p) <= n) return false;
    *out = (struct str){c->p + 1, n};
    c->p += 1 + n;
    return true;
}

struct mp_pairs {
    struct mp_cursor at;
    uint32_t left;
};

/* The pairs of the encoded map; of anything else there are none. */
static inline struct mp_pairs mp_pairs_of(const char *bytes, size_t n)
{
    struct mp_pairs pairs = {{bytes, bytes + n}, 0};
    struct mp head;
    if (mp_step(&pairs.at, &head) && head.type == MP_MAP) pairs.left = head.count;
    return pairs;
}

/* Reads the next key. Its value must then be read with mp_pairs_value or passed over with
 * mp_pairs_skip. False at the end or on damage. */
static inline bool mp_pairs_key(struct mp_pairs *pairs, struct str *key)
{
    struct mp v;
    if (!pairs->left) return false;
    pairs->left--;
    if (mp_take_short_str(&pairs->at, key)) return true;
    if (!mp_next(&pairs->at, &v) || v.type != MP_STR) return false;
    *key = v.s;
    return true;
}

static inline void mp_pairs_skip(struct mp_pairs *pairs)
{
    struct str text;
    struct mp v;
    if (!mp_take_short_str(&pairs->at, &text) && !mp_next(&pairs->at, &v)) pairs->left = 0;
}

static inline struct mp mp_pairs_value(struct mp_pairs *pairs)
{
    struct mp v;
    if (!mp_next(&pairs->at, &v)) pairs->left = 0;
    return v;
}

#endif
