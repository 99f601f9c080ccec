/* Writes msgpack documents as compact JSON that matches the output of Go's encoder byte for byte. */
#include "base/buf_inline.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/codec/text_chunk.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Valid documents are never nested this deeply. The limit keeps a damaged one from overflowing the stack. */
enum { JSON_WRITE_DEPTH_MAX = 4 * MP_DEPTH_MAX };

/* Says how each byte of a string is escaped. 0 means that it is not escaped, and 'u' means \uXXXX. 'l' marks the first
 * byte of U+2028 and U+2029, where the next two bytes decide. Any other character is written after a backslash. */
static const char json_escape[256] = {
    [0] = 'u',   [1] = 'u',   [2] = 'u',    [3] = 'u',    [4] = 'u',   [5] = 'u',     [6] = 'u',
    [7] = 'u',   [8] = 'u',   ['\t'] = 't', ['\n'] = 'n', [11] = 'u',  [12] = 'u',    ['\r'] = 'r',
    [14] = 'u',  [15] = 'u',  [16] = 'u',   [17] = 'u',   [18] = 'u',  [19] = 'u',    [20] = 'u',
    [21] = 'u',  [22] = 'u',  [23] = 'u',   [24] = 'u',   [25] = 'u',  [26] = 'u',    [27] = 'u',
    [28] = 'u',  [29] = 'u',  [30] = 'u',   [31] = 'u',   ['"'] = '"', ['\\'] = '\\', ['<'] = 'u',
    ['>'] = 'u', ['&'] = 'u', [0xe2] = 'l',
};

/* Writes the escape for the byte at p, which must have an entry in json_escape. Returns the number of input bytes
 * consumed. */
static size_t json_put_escape(const unsigned char *p, size_t left, struct buf *out)
{
    static const char hex[] = "0123456789abcdef";
    char how = json_escape[*p];
    if (how == 'l') {
        bool separator = left >= 3 && p[1] == 0x80 && (p[2] & 0xfe) == 0xa8;
        if (separator)
            buf_append(out, p[2] == 0xa8 ? "\\u2028" : "\\u2029", 6);
        else
            buf_append(out, p, 1);
        return separator ? 3 : 1;
    }
    if (how == 'u') {
        char text[6] = {'\\', 'u', '0', '0', hex[*p >> 4], hex[*p & 15]};
        buf_append(out, text, sizeof text);
    } else {
        char text[2] = {'\\', how};
        buf_append(out, text, sizeof text);
    }
    return 1;
}

/* Returns 0xff for each byte that has an entry in json_escape. '"' and '&' differ in one bit, as do '<' and '>'. */
static inline text_chunk json_escapes_in(text_chunk c)
{
    return (text_chunk)((c < ' ') | ((c | 4) == '&') | ((c | 2) == '>') | (c == '\\') |
                        (c == 0xe2));
}

/* Copies the bytes up to the first one that has an entry in json_escape, and returns their number. */
static size_t json_copy_plain(const unsigned char *p, size_t n, char *to)
{
    size_t i = 0;
    for (; n - i >= CHUNK_BYTES && !chunk_has_high_bit(json_escapes_in(chunk_at(p + i)));
         i += CHUNK_BYTES)
        memcpy(to + i, p + i, CHUNK_BYTES);
    for (; i < n && !json_escape[p[i]]; i++) to[i] = (char)p[i];
    return i;
}

void json_write_str(struct str s, struct buf *out)
{
    const unsigned char *p = (const unsigned char *)s.p;
    buf_putc_inline(out, '"');
    for (size_t i = 0; i < s.n;) {
        size_t plain = json_copy_plain(p + i, s.n - i, buf_reserve_inline(out, s.n - i + 1));
        out->len += plain;
        i += plain;
        if (i < s.n) i += json_put_escape(p + i, s.n - i, out);
    }
    buf_putc_inline(out, '"');
}

/* Writes the next value if it is a short string without escapes, as most are. Only zeros are written past the end of
 * the output, because buf_wipe would miss anything else. */
__attribute__((always_inline)) static inline bool json_write_short(struct mp_cursor *c,
                                                                   struct buf *out)
{
    if (c->end - c->p <= SHORT_BYTES || out->cap - out->len < SHORT_BYTES + 2) return false;
    const struct str s = {c->p + 1, (unsigned char)*c->p ^ 0xa0U};
    if (s.n >= SHORT_BYTES) return false;
    const text_chunk first = chunk_of_short(s, 0), second = chunk_of_short(s, 1);
    if (chunk_has_high_bit((json_escapes_in(first) & chunk_mask(s.n, 0)) |
                           (json_escapes_in(second) & chunk_mask(s.n, 1))))
        return false;
    char *to = out->data + out->len;
    out->len += s.n + 2;
    c->p = s.p + s.n;
    *to++ = '"';
    memcpy(to, &first, CHUNK_BYTES);
    memcpy(to + CHUNK_BYTES, &second, CHUNK_BYTES);
    memcpy(to + s.n, "\"", 2);
    return true;
}

static void json_write_bin(struct str s, struct buf *out)
{
    buf_putc(out, '"');
    base64_encode(s, out);
    buf_putc(out, '"');
}

/* Writes the fewest digits that parse back to the same double. As in Go, an exponent is used only for magnitudes of at
 * least 1e21 or below 1e-6. */
static void json_write_double(double d, struct buf *out)
{
    char text[400];
    if (!isfinite(d)) {
        buf_puts(out, "null"); /* JSON cannot represent NaN or infinity. */
        return;
    }
    int precision = 0;
    do {
        snprintf(text, sizeof text, "%.*e", precision, d);
    } while (strtod(text, NULL) != d && ++precision < 17);
    int exponent = (int)strtol(strchr(text, 'e') + 1, NULL, 10);
    if (d != 0 && (fabs(d) < 1e-6 || fabs(d) >= 1e21)) {
        size_t mantissa = (size_t)(strchr(text, 'e') - text);
        buf_append(out, text, mantissa);
        buf_printf(out, "e%c%02d", exponent < 0 ? '-' : '+', abs(exponent));
        /* Go writes e-09 as e-9. It would keep the zero in e+09, but such a small positive exponent cannot occur
         * here. */
        if (exponent < 0 && exponent > -10) {
            out->data[out->len - 2] = out->data[out->len - 1];
            out->data[--out->len] = '\0';
        }
        return;
    }
    if (precision > exponent) {
        buf_printf(out, "%.*f", precision - exponent, d);
        return;
    }
    for (const char *p = text; *p != 'e'; p++)
        if (*p != '.') buf_putc(out, *p);
    for (int i = precision; i < exponent; i++) buf_putc(out, '0');
}

static void json_write_next(struct mp_cursor *c, int depth, struct buf *out);

__attribute__((always_inline)) static inline void json_write_item(struct mp_cursor *c, int depth,
                                                                  struct buf *out)
{
    if (depth > JSON_WRITE_DEPTH_MAX || !json_write_short(c, out)) json_write_next(c, depth, out);
}

static void json_write_array(struct mp_cursor *c, uint32_t count, int depth, struct buf *out)
{
    buf_putc_inline(out, '[');
    for (uint32_t i = 0; i < count && c->p < c->end; i++) {
        if (i) buf_putc_inline(out, ',');
        json_write_item(c, depth + 1, out);
    }
    buf_putc_inline(out, ']');
}

static bool json_write_key(struct mp_cursor *c, struct buf *out)
{
    if (json_write_short(c, out)) return true;
    struct mp key;
    if (!mp_next(c, &key)) return false;
    json_write_str(key.s, out);
    return true;
}

static void json_write_map(struct mp_cursor *c, uint32_t count, int depth, struct buf *out)
{
    buf_putc_inline(out, '{');
    for (uint32_t i = 0; i < count; i++) {
        if (i) buf_putc_inline(out, ',');
        if (!json_write_key(c, out)) {
            if (i) out->len--; /* The map is damaged, so nothing follows the comma. */
            break;
        }
        buf_putc_inline(out, ':');
        json_write_item(c, depth + 1, out);
    }
    buf_putc_inline(out, '}');
}

/* Writes the next value in a single pass over the bytes. It steps into containers without first searching for their
 * ends. */
static void json_write_next(struct mp_cursor *c, int depth, struct buf *out)
{
    struct mp v = {0};
    if (depth > JSON_WRITE_DEPTH_MAX || !mp_step(c, &v)) {
        c->p = c->end;
        v.type = MP_NIL;
    }
    switch (v.type) {
    case MP_BOOL:
        buf_puts(out, v.b ? "true" : "false");
        break;
    case MP_INT:
        buf_put_int(out, v.i);
        break;
    case MP_UINT:
        buf_put_uint(out, v.u);
        break;
    case MP_DOUBLE:
        json_write_double(v.d, out);
        break;
    case MP_STR:
        json_write_str(v.s, out);
        break;
    case MP_BIN:
        json_write_bin(v.s, out);
        break;
    case MP_ARRAY:
        json_write_array(c, v.count, depth, out);
        break;
    case MP_MAP:
        json_write_map(c, v.count, depth, out);
        break;
    case MP_HOLE:
        buf_putc(out, (char)(JSON_HOLE + v.i));
        break;
    default:
        buf_puts(out, "null");
    }
}

void json_write(struct mp value, struct buf *out)
{
    /* A missing value is written as null. */
    struct str raw = value.raw.n ? value.raw : STR("\xc0");
    struct mp_cursor c = {raw.p, raw.p + raw.n};
    json_write_next(&c, 0, out);
}
