/* Helpers for the code points of valid UTF-8, by which CEL measures and indexes strings. */
#pragma once

#include "base/str.h"

/* Returns the length in bytes of the character whose first byte is c. */
static inline size_t utf8_width(char c)
{
    unsigned char u = (unsigned char)c;
    return u < 0xc0 ? 1 : u < 0xe0 ? 2 : u < 0xf0 ? 3 : 4;
}

/* Returns the number of code points in the string. */
static inline size_t utf8_count(struct str s)
{
    size_t n = 0;
    for (size_t i = 0; i < s.n; i++) n += ((unsigned char)s.p[i] & 0xc0) != 0x80;
    return n;
}

/* Returns the byte offset of character number `index`, or s.n if the string is shorter. */
static inline size_t utf8_offset(struct str s, size_t index)
{
    size_t i = 0;
    for (; index && i < s.n; index--) i += utf8_width(s.p[i]);
    return i < s.n ? i : s.n;
}

/* Encodes a code point into `out`, and returns the number of bytes written. */
static inline size_t utf8_put(uint32_t c, char *out)
{
    if (c < 0x80) {
        out[0] = (char)c;
        return 1;
    }
    if (c < 0x800) {
        out[0] = (char)(0xc0 | c >> 6);
        out[1] = (char)(0x80 | (c & 0x3f));
        return 2;
    }
    if (c < 0x10000) {
        out[0] = (char)(0xe0 | c >> 12);
        out[1] = (char)(0x80 | (c >> 6 & 0x3f));
        out[2] = (char)(0x80 | (c & 0x3f));
        return 3;
    }
    out[0] = (char)(0xf0 | c >> 18);
    out[1] = (char)(0x80 | (c >> 12 & 0x3f));
    out[2] = (char)(0x80 | (c >> 6 & 0x3f));
    out[3] = (char)(0x80 | (c & 0x3f));
    return 4;
}

/* Returns the code point that starts at s.p[i]. */
static inline uint32_t utf8_get(struct str s, size_t i)
{
    size_t n = utf8_width(s.p[i]);
    uint32_t c = (unsigned char)s.p[i];
    if (n > 1) c &= 0xffu >> (n + 1);
    for (size_t k = 1; k < n && i + k < s.n; k++) c = c << 6 | ((unsigned char)s.p[i + k] & 0x3f);
    return c;
}
