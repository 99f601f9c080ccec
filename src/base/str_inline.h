/* An inline string comparison for loops over millions of names, where calling memcmp costs more than the comparison
 * itself. */
#pragma once

#include "base/str.h"

/* Returns the same result as str_eq. It compares whole words, and the last word may overlap the previous one. */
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
