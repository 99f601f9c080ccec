/* Accessors for the map fields, array elements and scalars of msgpack values. */
#include "proto/codec/mp_pairs.h"

#include "base/str_inline.h"

#include <assert.h>

/* Advances the iterator's cursor to the value of this key. The values of other keys are skipped without being decoded.
 * Afterwards, it->left is the number of pairs that follow the value. */
static bool mp_seek(struct mp_iter *it, struct str key)
{
    for (struct mp found; it->left;) {
        it->left--;
        if (!mp_take_short_str(&it->c, &found.s) &&
            (!mp_step(&it->c, &found) || found.type != MP_STR))
            return false;
        if (str_eq_inline(found.s, key)) return true;
        /* The last value need not be skipped, and a short string can be skipped without a call. */
        if (!it->left || (!mp_take_short_str(&it->c, &found.s) && !mp_skip(&it->c, 1)))
            return false;
    }
    return false;
}

struct mp mp_get_str(struct mp map, struct str key)
{
    struct mp found = {0};
    struct mp_iter it = mp_items(map);
    if (!it.map || !mp_seek(&it, key)) return found;
    if (it.left)
        mp_next(&it.c, &found);
    else
        mp_take_last(&it.c, &found);
    return found;
}

/* Steps into each map on the path without first searching for its end. */
struct mp mp_path_in(struct mp_iter it, const char *dotted)
{
    struct mp found = {0};
    bool is_last = true; /* Every key so far was the last one of its map. */
    while (it.map) {
        const char *end = dotted;
        while (*end && *end != '.') end++;
        if (!mp_seek(&it, (struct str){dotted, (size_t)(end - dotted)})) break;
        is_last &= !it.left;
        if (!*end) {
            bool good = is_last ? mp_take_last(&it.c, &found) : mp_next(&it.c, &found);
            if (good) return found;
            break;
        }
        if (!mp_step(&it.c, &found)) break;
        it.map = found.type == MP_MAP;
        it.left = it.map ? found.count : 0;
        dotted = end + 1;
    }
    return (struct mp){0};
}

struct mp mp_path(struct mp root, const char *dotted)
{
    return mp_path_in(mp_items(root), dotted);
}

struct mp mp_at(struct mp array, uint32_t index)
{
    if (array.type == MP_ARRAY)
        for (struct mp_iter it = mp_items(array); mp_iter_next(&it);)
            if (index-- == 0) return it.value;
    return (struct mp){0};
}

bool mp_list_has(struct mp list, struct str text)
{
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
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
