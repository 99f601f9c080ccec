/* Validates and compares whole msgpack values. */
#include "proto/codec/lookup.h"

/* A container that is being validated, with the number of values that it must still contain. */
struct open_values {
    /* The number of values left. In a map, keys count too, and the next value is a key if this number is even. */
    uint64_t left;
    bool map;
};

enum { SHORT_BYTES = 32 };

/* Returns whether a string of less than SHORT_BYTES is ASCII. It reads SHORT_BYTES regardless of the length, because a
 * loop over the length would be mispredicted for nearly every string. */
static inline bool short_is_ascii(struct str s)
{
    static const unsigned char masks[2 * SHORT_BYTES] = {[0 ... SHORT_BYTES - 1] = 0x80};
    uint64_t words[SHORT_BYTES / 8], mask[SHORT_BYTES / 8];
    memcpy(words, s.p, sizeof words);
    memcpy(mask, masks + SHORT_BYTES - s.n, sizeof mask);
    return !((words[0] & mask[0]) | (words[1] & mask[1]) | (words[2] & mask[2]) |
             (words[3] & mask[3]));
}

/* Checks the next value, which must be a string if `key` is set. For a container, it reads only the header and stores
 * the number of nested values in *below. */
static inline bool mp_check_value(struct mp_cursor *c, bool key, struct open_values *below)
{
    struct mp v;
    /* No msgpack value starts with 0xc1. */
    unsigned char tag = c->p < c->end ? (unsigned char)*c->p : 0xc1;
    below->left = 0;
    if ((tag & 0xe0) == 0xa0) { /* Most values are short strings, so they have a fast path. */
        size_t n = tag & 0x1f;
        struct str s = {c->p + 1, n};
        size_t left = (size_t)(c->end - s.p);
        if (left < n || !((left >= SHORT_BYTES && short_is_ascii(s)) || str_is_utf8(s)))
            return false;
        c->p += 1 + n;
        return true;
    }
    if (!mp_step(c, &v) || v.type == MP_HOLE) return false;
    if (v.type == MP_STR) return str_is_utf8(v.s);
    if (v.type == MP_ARRAY) *below = (struct open_values){v.count, false};
    if (v.type == MP_MAP) *below = (struct open_values){2 * (uint64_t)v.count, true};
    return !key;
}

/* Checks every value once, without recursion. `open` is the stack of the containers that enclose the current value. */
bool mp_valid(const void *bytes, size_t n)
{
    struct open_values open[MP_DEPTH_MAX + 2], *at = open;
    struct mp_cursor c = {bytes, n ? (const char *)bytes + n : bytes};
    for (*at = (struct open_values){1, false};;) {
        while (!at->left) {
            if (at == open) return c.p == c.end;
            at--;
        }
        bool key = at->map && at->left % 2 == 0;
        at->left--;
        if (!mp_check_value(&c, key, at + 1)) return false;
        if (at[1].left && ++at == open + MP_DEPTH_MAX + 1) return false;
    }
}

static bool mp_same_map(struct mp a, struct mp b)
{
    struct lookup lookup_auto others = lookup_map(b);
    for (struct mp_iter it = mp_items(a); mp_iter_next(&it);) {
        uint32_t at = lookup_find(&others, it.key);
        if (at == LOOKUP_NONE || !mp_same(it.value, others.items[at].value)) return false;
    }
    return true;
}

bool mp_same(struct mp a, struct mp b)
{
    if (a.type != b.type) return false;
    if (str_eq(a.raw, b.raw)) return true;
    switch (a.type) {
    case MP_MAP:
        return a.count == b.count && mp_same_map(a, b);
    case MP_ARRAY: {
        if (a.count != b.count) return false;
        struct mp_iter x = mp_items(a), y = mp_items(b);
        while (mp_iter_next(&x) && mp_iter_next(&y))
            if (!mp_same(x.value, y.value)) return false;
        return true;
    }
    case MP_STR:
    case MP_BIN:
        return str_eq(a.s, b.s);
    case MP_INT:
        return a.i == b.i;
    case MP_UINT:
        return a.u == b.u;
    case MP_DOUBLE:
        return a.d == b.d;
    case MP_BOOL:
        return a.b == b.b;
    default:
        return true;
    }
}
