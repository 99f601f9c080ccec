#include "base/str.h"

#include "base/mem.h"
#include "base/work.h"

#include <stdckdint.h>

int str_cmp(struct str a, struct str b)
{
    work_add(WORK_STEP);
    size_t n = a.n < b.n ? a.n : b.n;
    int order = n ? memcmp(a.p, b.p, n) : 0;
    if (order) return order;
    return a.n < b.n ? -1 : a.n > b.n;
}

bool str_starts(struct str a, const char *prefix)
{
    size_t n = strlen(prefix);
    return a.n >= n && memcmp(a.p, prefix, n) == 0;
}

bool str_ends(struct str a, const char *suffix)
{
    size_t n = strlen(suffix);
    return a.n >= n && memcmp(a.p + a.n - n, suffix, n) == 0;
}

bool str_is_one_of(struct str a, const char *texts)
{
    for (struct str rest = str_of(texts), text; str_split(&rest, '|', &text);)
        if (str_eq(a, text)) return true;
    return false;
}

bool str_split(struct str *rest, char separator, struct str *head)
{
    if (!rest->p) return false;
    const char *cut = rest->n ? memchr(rest->p, separator, rest->n) : NULL;
    if (!cut) {
        *head = *rest;
        *rest = (struct str){0};
        return true;
    }
    *head = (struct str){rest->p, (size_t)(cut - rest->p)};
    *rest = (struct str){cut + 1, rest->n - head->n - 1};
    return true;
}

bool str_to_u64(struct str text, uint64_t *out)
{
    if (text.n == 0 || text.n > 20) return false;
    uint64_t value = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9') return false;
        if (ckd_mul(&value, value, 10)) return false;
        if (ckd_add(&value, value, (uint64_t)(text.p[i] - '0'))) return false;
    }
    *out = value;
    return true;
}

bool str_to_i64(struct str text, int64_t *out)
{
    bool negative = text.n && text.p[0] == '-';
    uint64_t magnitude;
    if (negative) text = (struct str){text.p + 1, text.n - 1};
    if (!str_to_u64(text, &magnitude) || magnitude > (uint64_t)INT64_MAX + negative) return false;
    *out = (int64_t)(negative ? 0 - magnitude : magnitude);
    return true;
}

/* Checks a whole word at a time. The reads may overlap, so that any length is covered without a loop over single
 * bytes. */
static inline bool bytes_are_ascii(const unsigned char *p, size_t n)
{
    uint64_t first = 0, last = 0;
    if (n >= 8) {
        const unsigned char *end = p + n;
        for (; end - p > 8 && !(first & 0x8080808080808080); p += 8) memcpy(&first, p, 8);
        memcpy(&last, end - 8, 8);
    } else if (n >= 4) {
        memcpy(&first, p, 4);
        memcpy(&last, p + n - 4, 4);
    } else {
        first = p[0] | p[n / 2] | p[n - 1];
    }
    return !((first | last) & 0x8080808080808080);
}

bool str_is_utf8(struct str s)
{
    if (s.n == 0) return true; /* An empty slice may have a NULL pointer. */
    const unsigned char *p = (const unsigned char *)s.p, *end = p + s.n;
    if (bytes_are_ascii(p, s.n)) return true;
    uint64_t eight;
    while (p < end) {
        while (end - p >= 8 && (memcpy(&eight, p, 8), !(eight & 0x8080808080808080))) p += 8;
        if (p == end) return true;
        if (*p < 0x80) {
            p++;
            continue;
        }
        int more = *p >= 0xf0 ? 3 : *p >= 0xe0 ? 2 : 1;
        uint32_t code = *p & (0x3fU >> more);
        if (*p < 0xc2 || *p > 0xf4 || end - p <= more) return false;
        for (int i = 1; i <= more; i++) {
            if ((p[i] & 0xc0) != 0x80) return false;
            code = code << 6 | (p[i] & 0x3f);
        }
        static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
        if (code < least[more] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
            return false;
        p += more + 1;
    }
    return true;
}
