/* Accessors for the map fields, array elements and scalars of msgpack values. */
#include "proto/codec/mp_pairs.h"

#include "base/str_inline.h"
#include "proto/codec/mp_body.h"

#include <assert.h>

/* The cursors below are passed by value, so that they stay in registers. */

/* Returns the position after this number of values, or NULL if they are damaged. */
static const char *mp_after_values(struct mp_cursor c, uint64_t values)
{
    return mp_skip(&c, values) ? c.p : NULL;
}

/* Returns a string of any length. Its pointer is NULL if the next value is something else. */
__attribute__((noinline)) static struct str mp_long_key(struct mp_cursor c)
{
    struct mp key;
    return mp_step(&c, &key) && key.type == MP_STR ? key.s : (struct str){0};
}

/* Returns the position of this key's value among the next *left pairs, or NULL. The values of other keys are skipped
 * without being decoded. Afterwards, *left is the number of pairs that follow the value. */
__attribute__((always_inline)) static inline const char *mp_seek(struct mp_cursor c, uint32_t *left,
                                                                 struct str key)
{
    for (struct str found; *left && c.p;) {
        --*left;
        if (!mp_take_short_str(&c, &found)) {
            found = mp_long_key(c);
            if (!found.p) return NULL;
            c.p = found.p + found.n;
        }
        if (str_eq_inline(found, key)) return c.p;
        /* The last value need not be skipped, and a short string can be skipped without a call. */
        if (*left && !mp_take_short_str(&c, &found)) c.p = mp_after_values(c, 1);
    }
    return NULL;
}

/* Reads the next value. If it is the last one, it ends where the cursor does. The result is built from its fields,
 * because copying a struct that was just written stalls the CPU. */
static struct mp mp_value_at(struct mp_cursor c, bool is_last)
{
    const char *start = c.p, *end = c.end;
    struct mp v = {0};
    if (!mp_step(&c, &v)) return (struct mp){0};
    const bool nests = v.type == MP_MAP || v.type == MP_ARRAY;
    if (!is_last) end = nests ? mp_after_values(c, (uint64_t)v.count << (v.type == MP_MAP)) : c.p;
    if (!end) return (struct mp){0};
    const struct str raw = {start, (size_t)(end - start)};
    if (nests) return (struct mp){.type = v.type, .count = v.count, .raw = raw};
    return (struct mp){.type = v.type, .u = v.u, .s = {v.s.p, v.s.n}, .raw = raw};
}

struct mp mp_get_str(struct mp map, struct str key)
{
    struct mp_cursor c = mp_body(&map);
    uint32_t left = map.type == MP_MAP ? map.count : 0;
    c.p = mp_seek(c, &left, key);
    if (!c.p) return (struct mp){0};
    return mp_value_at(c, !left);
}

/* Steps into each map on the path without first searching for its end. */
static struct mp mp_path_among(struct mp_cursor c, uint32_t left, const char *dotted)
{
    for (bool is_last = true;
         left;) { /* is_last says that every key so far was the last one of its map. */
        const char *end = dotted;
        while (*end && *end != '.') end++;
        c.p = mp_seek(c, &left, (struct str){dotted, (size_t)(end - dotted)});
        if (!c.p) break;
        is_last &= !left;
        if (!*end) return mp_value_at(c, is_last);
        struct mp_pairs inner = mp_pairs_of(c.p, (size_t)(c.end - c.p));
        c.p = inner.at.p;
        left = inner.left;
        dotted = end + 1;
    }
    return (struct mp){0};
}

struct mp mp_path_in(struct mp_iter it, const char *dotted)
{
    return mp_path_among(it.c, it.map ? it.left : 0, dotted);
}

struct mp mp_path(struct mp root, const char *dotted)
{
    return mp_path_among(mp_body(&root), root.type == MP_MAP ? root.count : 0, dotted);
}

struct mp mp_at(struct mp array, uint32_t index)
{
    if (array.type == MP_ARRAY)
        mp_each(it, array)
            if (index-- == 0) return it.value;
    return (struct mp){0};
}

bool mp_list_has(struct mp list, struct str text)
{
    mp_each(it, list)
        if (str_eq(mp_str(it.value), text)) return true;
    return false;
}

struct str mp_str(struct mp v)
{
    assert(v.type != MP_HOLE);
    return v.type == MP_STR || v.type == MP_BIN ? v.s : (struct str){0};
}

int64_t mp_i64(struct mp v, int64_t otherwise)
{
    if (v.type == MP_INT) return v.i;
    if (v.type == MP_DOUBLE && v.d >= -9e15 && v.d <= 9e15 && v.d == (double)(int64_t)v.d)
        return (int64_t)v.d;
    return otherwise;
}

bool mp_bool(struct mp v, bool otherwise)
{
    return v.type == MP_BOOL ? v.b : otherwise;
}
