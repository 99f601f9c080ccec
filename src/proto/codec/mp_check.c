/* Validates and compares whole msgpack values. */
#include "proto/codec/lookup.h"
#include "proto/codec/text_chunk.h"

/* A container that is being validated, with the number of values that it must still contain. */
struct open_values {
    /* The number of values left. In a map, keys count too, and the next value is a key if this number is even. */
    uint64_t left;
    uint64_t map; /* 1 for a map, else 0. The padding after a bool would make copies slow. */
};

static inline bool short_is_ascii(struct str s)
{
    return !chunk_has_high_bit(chunk_of_short(s, 0) | chunk_of_short(s, 1));
}

/* Checks the next value, which must be a string if `key` is set. For a container, it reads only the header and stores
 * the number of nested values in *below. Returns the position after what it has read, or NULL. */
static const char *mp_check_value(struct mp_cursor c, bool key, struct open_values *below)
{
    struct mp v;
    if (!mp_step(&c, &v) || v.type == MP_HOLE) return NULL;
    if (v.type == MP_STR) return str_is_utf8(v.s) ? c.p : NULL;
    if (v.type == MP_ARRAY) *below = (struct open_values){v.count, false};
    if (v.type == MP_MAP) *below = (struct open_values){2 * (uint64_t)v.count, true};
    return key ? NULL : c.p;
}

/* Checks every value once, without recursion. `at` is the innermost container, and `outer` has those around it. Short
 * strings and values with a one-byte header, which are nearly all, need no call. */
bool mp_valid(const void *bytes, size_t n)
{
    struct open_values outer[MP_DEPTH_MAX], at = {1, false};
    const char *p = bytes, *end = n ? p + n : p;
    for (size_t depth = 0;;) {
        while (!at.left) {
            if (!depth) return p == end;
            at = outer[--depth];
        }
        if (p == end) return false;
        at.left--;
        size_t tag = (unsigned char)*p;
        if (tag - 0xa0 < SHORT_BYTES && end - p > SHORT_BYTES &&
            short_is_ascii((struct str){p + 1, tag - 0xa0})) {
            p += tag - 0x9f;
            continue;
        }
        bool key = at.map & at.left;
        struct open_values below = {0, false};
        if (tag < 0xa0 && !key) {
            below.map = tag < 0x90;
            below.left = tag < 0x80 ? 0 : (tag & 15) << below.map;
            p++;
        } else {
            p = mp_check_value((struct mp_cursor){p, end}, key, &below);
            if (!p) return false;
        }
        if (!below.left) continue;
        if (depth == MP_DEPTH_MAX) return false;
        outer[depth++] = at;
        at = below;
    }
}

static bool mp_same_map(struct mp a, struct mp b)
{
    /* The keys are usually in the same order, and a difference then shows without reading what follows it. */
    struct mp_iter it = mp_items(a), other = mp_items(b);
    bool more;
    while ((more = mp_iter_next(&it)) && mp_iter_next(&other) && str_eq(it.key, other.key))
        if (!mp_same(it.value, other.value)) return false;
    if (!more) return true;
    struct lookup lookup_auto others = lookup_map(b);
    for (; more; more = mp_iter_next(&it)) {
        uint32_t at = lookup_find(&others, it.key);
        if (at == LOOKUP_NONE || !mp_same(it.value, others.items[at].value)) return false;
    }
    return true;
}

static bool mp_same_array(struct mp a, struct mp b)
{
    for (struct mp_iter x = mp_items(a), y = mp_items(b); mp_iter_next(&x);) {
        /* An item with the same bytes need not be read twice to find its end. */
        struct str item = x.value.raw;
        if (y.left && item.n <= (size_t)(y.c.end - y.c.p) && memcmp(item.p, y.c.p, item.n) == 0) {
            y.c.p += item.n;
            y.left--;
        } else if (mp_iter_next(&y) && !mp_same(x.value, y.value)) {
            return false;
        }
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
    case MP_ARRAY:
        return a.count == b.count && mp_same_array(a, b);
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
