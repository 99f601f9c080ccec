/* Code points of valid UTF-8: CEL counts and indexes texts by them. */
#ifndef LOGSHIP_KUBE_CEL_UTF8_H
#define LOGSHIP_KUBE_CEL_UTF8_H

#include "base/str.h"

/* Bytes of the character that begins with c. */
static inline size_t utf8_width(char c)
{
    unsigned char u = (unsigned char)c;
    return u < 0xc0 ? 1 : u < 0xe0 ? 2 : u < 0xf0 ? 3 : 4;
}

/* The number of characters. */
static inline size_t utf8_count(struct str s)
{
    size_t n = 0;
    for (size_t i = 0; i < s.n; i++) n += ((unsigned char)s.p[i] & 0xc0) != 0x80;
    return n;
}

/* The byte at which character number `index` begins; s.n if the text is shorter. */
static inline size_t utf8_offset(struct str s, size_t index)
{
    size_t i = 0;
    for (; index && i < s.n; index--) i += utf8_width(s.p[i]);
    return i < s.n ? i : s.n;
}

/* Writes a code point; returns its bytes. */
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

/* The code point that begins at s.p[i]. */
static inline uint32_t utf8_get(struct str s, size_t i)
{
    size_t n = utf8_width(s.p[i]);
    uint32_t c = (unsigned char)s.p[i];
    if (n > 1) c &= 0xffu >> (n + 1);
    for (size_t k = 1; k < n && i + k < s.n; k++) c = c << 6 | ((unsigned char)s.p[i + k] & 0x3f);
    return c;
}

#endif
