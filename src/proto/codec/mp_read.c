#include "proto/codec/mp_pairs.h"

#include "base/work.h"
#include "proto/codec/mp_body.h"
#include "proto/codec/mp_memo.h"

#include <sodium.h>
#include <string.h>

static uint64_t mp_big_endian(const unsigned char *p, unsigned width)
{
    uint64_t v = 0;
    for (unsigned i = 0; i < width; i++) v = v << 8 | p[i];
    return v;
}

static bool mp_take(struct mp_cursor *c, unsigned width, uint64_t *out)
{
    if ((size_t)(c->end - c->p) < width) return false;
    *out = mp_big_endian((const unsigned char *)c->p, width);
    c->p += width;
    return true;
}

static bool mp_take_bytes(struct mp_cursor *c, uint64_t n, struct mp *out, enum mp_type type)
{
    if ((uint64_t)(c->end - c->p) < n) return false;
    out->type = type;
    out->s = (struct str){c->p, (size_t)n};
    c->p += n;
    return true;
}

static bool mp_integer(struct mp_cursor *c, unsigned width, bool is_signed, struct mp *out)
{
    uint64_t raw;
    if (!mp_take(c, width, &raw)) return false;
    out->type = MP_INT;
    if (is_signed) {
        unsigned shift = 64 - 8 * width;
        out->i = (int64_t)(raw << shift) >> shift;
    } else if (raw > (uint64_t)INT64_MAX) {
        out->type = MP_UINT;
        out->u = raw;
    } else {
        out->i = (int64_t)raw;
    }
    return true;
}

static bool mp_floating(struct mp_cursor *c, unsigned width, struct mp *out)
{
    uint64_t raw;
    if (!mp_take(c, width, &raw)) return false;
    out->type = MP_DOUBLE;
    if (width == 4) {
        uint32_t bits = (uint32_t)raw;
        float f;
        memcpy(&f, &bits, sizeof f);
        out->d = (double)f;
    } else {
        memcpy(&out->d, &raw, sizeof out->d);
    }
    return true;
}

static bool mp_sized(struct mp_cursor *c, unsigned width, enum mp_type type, struct mp *out)
{
    uint64_t n;
    if (!mp_take(c, width, &n)) return false;
    if (type == MP_STR || type == MP_BIN) return mp_take_bytes(c, n, out, type);
    out->type = type;
    out->count = (uint32_t)n;
    return true;
}

/* A hole (a placeholder value) is encoded as an 8-byte msgpack extension. The extension type is the hole's number, and
 * the content is a random mark chosen when the process starts. External input therefore cannot be mistaken for a
 * hole. */
enum { HOLE_TAG = 0xd7 };
static uint64_t hole_mark;
static_assert(2 + sizeof hole_mark == MP_HOLE_BYTES, "a hole is a tag, a number and the mark");

__attribute__((constructor)) static void draw_hole_mark(void)
{
    randombytes_buf(&hole_mark, sizeof hole_mark);
}

static bool mp_take_hole(struct mp_cursor *c, struct mp *out)
{
    if ((size_t)(c->end - c->p) <= sizeof hole_mark) return false;
    if (memcmp(c->p + 1, &hole_mark, sizeof hole_mark) != 0) return false;
    out->type = MP_HOLE;
    out->i = (unsigned char)*c->p;
    c->p += 1 + sizeof hole_mark;
    return true;
}

void mp_put_hole(struct buf *b, uint8_t number)
{
    char head[] = {(char)HOLE_TAG, (char)number};
    buf_append(b, head, sizeof head);
    buf_append(b, &hole_mark, sizeof hole_mark);
}

bool mp_has_hole(const void *bytes, size_t n)
{
    /* Few documents contain the tag's byte at all, and memchr is many times faster than memmem. */
    const char *tag = n ? memchr(bytes, HOLE_TAG, n) : NULL;
    return tag &&
           memmem(tag, n - (size_t)(tag - (const char *)bytes), &hole_mark, sizeof hole_mark);
}

__attribute__((noinline)) static bool mp_extended(struct mp_cursor *c, unsigned char tag,
                                                  struct mp *out)
{
    switch (tag) {
    case 0xc0:
        out->type = MP_NIL;
        return true;
    case 0xc2:
    case 0xc3:
        out->type = MP_BOOL;
        out->b = tag == 0xc3;
        return true;
    case 0xc4:
    case 0xc5:
    case 0xc6:
        return mp_sized(c, 1U << (tag - 0xc4), MP_BIN, out);
    case 0xca:
        return mp_floating(c, 4, out);
    case 0xcb:
        return mp_floating(c, 8, out);
    case 0xcc:
    case 0xcd:
    case 0xce:
    case 0xcf:
        return mp_integer(c, 1U << (tag - 0xcc), false, out);
    case 0xd0:
    case 0xd1:
    case 0xd2:
    case 0xd3:
        return mp_integer(c, 1U << (tag - 0xd0), true, out);
    case 0xd9:
    case 0xda:
    case 0xdb:
        return mp_sized(c, 1U << (tag - 0xd9), MP_STR, out);
    case 0xdc:
    case 0xdd:
        return mp_sized(c, 2U << (tag - 0xdc), MP_ARRAY, out);
    case 0xde:
    case 0xdf:
        return mp_sized(c, 2U << (tag - 0xde), MP_MAP, out);
    case HOLE_TAG:
        return mp_take_hole(c, out);
    default:
        return false;
    }
}

__attribute__((always_inline)) static inline bool mp_step_inline(struct mp_cursor *c,
                                                                 struct mp *out)
{
    if (c->p >= c->end) return false;
    unsigned char tag = (unsigned char)*c->p++;
    out->s = (struct str){0};
    if (tag <= 0x7f || tag >= 0xe0) {
        out->type = MP_INT;
        out->i = tag <= 0x7f ? tag : (int)tag - 0x100;
        return true;
    }
    if (tag <= 0x8f || (tag >= 0x90 && tag <= 0x9f)) {
        out->type = tag <= 0x8f ? MP_MAP : MP_ARRAY;
        out->count = tag & 0x0f;
        return true;
    }
    if (tag <= 0xbf) return mp_take_bytes(c, tag & 0x1f, out, MP_STR);
    return mp_extended(c, tag, out);
}

bool mp_step(struct mp_cursor *c, struct mp *out)
{
    return mp_step_inline(c, out);
}

/* Describes what the first byte of a value reveals about its extent. `size` is the number of bytes up to the next
 * value, or 0 if the first byte does not determine it. `below` is the number of following values that are this value's
 * direct children. Short strings need no entry. */
struct mp_extent {
    unsigned char size, below;
};

#define MP_BELOW(n)  [0x80 + (n)] = {1, 2 * (n)}, [0x90 + (n)] = {1, n}
#define MP_BELOWS(n) MP_BELOW(n), MP_BELOW((n) + 1), MP_BELOW((n) + 2), MP_BELOW((n) + 3)

#define MP_NUMBER(tag, width) [tag] = {1 + (width), 0}
#define MP_INTEGERS(tag)                                                                           \
    MP_NUMBER(tag, 1), MP_NUMBER((tag) + 1, 2), MP_NUMBER((tag) + 2, 4), MP_NUMBER((tag) + 3, 8)

static const struct mp_extent mp_extents[256] = {
    [0x00 ... 0x7f] = {.size = 1, .below = 0},
    [0xe0 ... 0xff] = {.size = 1, .below = 0},
    MP_BELOWS(0),
    MP_BELOWS(4),
    MP_BELOWS(8),
    MP_BELOWS(12),
    [0xc0] = {.size = 1, .below = 0},
    [0xc2 ... 0xc3] = {.size = 1, .below = 0},
    MP_NUMBER(0xca, 4),
    MP_NUMBER(0xcb, 8),
    MP_INTEGERS(0xcc),
    MP_INTEGERS(0xd0),
};

/* This is a loop rather than a recursion, so that deep nesting uses no stack. */
bool mp_skip_each(struct mp_cursor *c, uint64_t left)
{
    const char *p = c->p, *end = c->end;
    uint64_t values = 0;
    for (; left; left--, values++) {
        if (p >= end) return false;
        /* Most values are short strings. Computing their size takes half as long as waiting for the table. */
        size_t tag = (unsigned char)*p;
        if (__builtin_expect(tag - 0xa0 < 32, 1)) {
            if ((size_t)(end - p) < tag - 0x9f) return false;
            p += tag - 0x9f;
            continue;
        }
        struct mp_extent e = mp_extents[tag];
        if (tag < 0xa0) {
            p++;
            left += e.below;
            continue;
        }
        if (e.size) {
            if ((size_t)(end - p) < e.size) return false;
            p += e.size;
            continue;
        }
        /* Strings of 32 to 255 bytes, such as images and descriptions, are the most frequent of the other values. */
        if (tag == 0xd9 && end - p >= 2 && end - p - 2 >= (unsigned char)p[1]) {
            p += 2 + (unsigned char)p[1];
            continue;
        }
        struct mp v;
        struct mp_cursor at = {p, end};
        if (!mp_step(&at, &v)) return false;
        p = at.p;
        if (v.type == MP_ARRAY) left += v.count;
        if (v.type == MP_MAP) left += 2 * (uint64_t)v.count;
        /* Each value needs at least one byte. */
        if (left - 1 > (uint64_t)(end - p)) return false;
    }
    work_add(WORK_STEP + 4 * values);
    c->p = p;
    return true;
}

bool mp_skip(struct mp_cursor *c, uint64_t values)
{
    return mp_memo_current ? mp_skip_with_memo(c, values) : mp_skip_each(c, values);
}

bool mp_next(struct mp_cursor *c, struct mp *out)
{
    struct mp_cursor at = {c->p, c->end};
    if (!mp_step_inline(&at, out)) goto damaged;
    if (out->type == MP_ARRAY && !mp_skip(&at, out->count)) goto damaged;
    if (out->type == MP_MAP && !mp_skip(&at, 2 * (uint64_t)out->count)) goto damaged;
    out->raw = (struct str){c->p, (size_t)(at.p - c->p)};
    c->p = at.p;
    return true;
damaged:
    *out = (struct mp){0};
    return false;
}

struct mp mp_read(const void *bytes, size_t n)
{
    struct mp_cursor c = {bytes, n ? (const char *)bytes + n : bytes};
    struct mp v;
    mp_next(&c, &v);
    return v;
}

struct mp_iter mp_items(struct mp v)
{
    const struct mp_cursor c = mp_body(&v);
    return (struct mp_iter){.c = c, .left = c.p ? v.count : 0, .map = c.p && v.type == MP_MAP};
}

__attribute__((noinline)) static bool mp_iter_long_key(struct mp_iter *it)
{
    struct mp key;
    bool good = mp_next(&it->c, &key);
    if (good) it->key = key.s;
    return good;
}

bool mp_iter_next(struct mp_iter *it)
{
    if (!it->left) return false;
    it->left--;
    if (it->map && !mp_take_short_str(&it->c, &it->key) && !mp_iter_long_key(it)) return false;
    if (it->left) return mp_next(&it->c, &it->value);
    /* The last item ends where the cursor does, so it takes constant time. It is often the largest, such as a spec. */
    const struct str raw = {it->c.p, (size_t)(it->c.end - it->c.p)};
    it->value = (struct mp){0};
    bool good = mp_step_inline(&it->c, &it->value);
    if (good) it->value.raw = raw;
    it->c.p = it->c.end;
    return good;
}
