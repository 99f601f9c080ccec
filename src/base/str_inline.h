/* For loops over millions of names, where the call of memcmp costs more than the comparison. */
#ifndef LOGSHIP_BASE_STR_INLINE_H
#define LOGSHIP_BASE_STR_INLINE_H

#include "base/str.h"

/* As str_eq. Compares whole words; the last one may overlap the one before it. */
static inline bool str_eq_inline(struct str a, struct str b)
{
    if (a.n != b.n) return false;
    if (a.n < 4)
        return !a.n ||
               (a.p[0] == b.p[0] && a.p[a.n / 2] == b.p[a.n / 2] && a.p[a.n - 1] == b.p[a.n - 1]);
    if (a.n < 8) return !memcmp(a.p, b.p, 4) && !memcmp(a.p + a.n - 4, b.p + a.n - 4, 4);
    for (size_t at = 0; at + 8 < a.n; at += 8)
        if (memcmp(a.p + at, b.p + at, 8) != 0) return false;
    return !memcmp(a.p + a.n - 8, b.p + a.n - 8, 8);
}

#endif
