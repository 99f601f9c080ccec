/* String slices, which own no memory, and interned strings, which are shared.
 *
 * A slice (`struct str`) points into memory that something else owns, such as a document or a request.
 *
 * An interned string (`istr`) exists only once per process for each text, so two of them are equal if their pointers
 * are equal. Namespaces, node names and label strings are interned. Interning takes a lock and may be done on any
 * thread. Interned strings are never freed, because a cluster has few such names compared to its number of objects. The
 * names of the objects themselves are not interned. */
#pragma once

#include "base/must_check.h"
#include "base/work.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
    const char *p;
    size_t n;
};

#define STR(literal) ((struct str){(literal), sizeof(literal) - 1})
/* Expands to the two printf arguments for "%.*s". */
#define STR_ARGS(s) (int)(s).n, str_not_null((s).p)
static inline const char *str_not_null(const char *p)
{
    return p ? p : "";
}
static inline struct str str_of(const char *z)
{
    return (struct str){z, z ? strlen(z) : 0};
}
static inline bool str_eq(struct str a, struct str b)
{
    if (a.n != b.n) return false;
    work_add(WORK_STEP / 2);
    return a.n == 0 || memcmp(a.p, b.p, a.n) == 0;
}
static inline bool str_is(struct str a, const char *z)
{
    return a.n == strlen(z) && (a.n == 0 || memcmp(a.p, z, a.n) == 0);
}
int str_cmp(struct str a, struct str b); /* Compares bytewise, which is how etcd orders keys. */
bool str_starts(struct str a, const char *prefix);
bool str_ends(struct str a, const char *suffix);
bool str_is_one_of(struct str a, const char *texts); /* The texts are separated by "|". */
/* Stores the text before the next `separator` in *head, and advances *rest past that separator. The last piece sets
 * rest->p to NULL, and the next call then returns false. */
bool str_split(struct str *rest, char separator, struct str *head);
/* Parses a number that consists only of decimal digits. Returns false for any other text, and on overflow. */
MUST_CHECK bool str_to_u64(struct str text, uint64_t *out);
MUST_CHECK bool str_to_i64(struct str text, int64_t *out);
bool str_is_utf8(struct str s);

typedef const char *istr; /* An interned, NUL-terminated string. Compare two of them with ==. */
istr istr_get(struct str text);
istr istr_of(const char *z);
/* Returns the interned string, or NULL if the text was never interned. Use it for names in read requests, so that a
 * client cannot fill the memory with names that do not exist. */
istr istr_find(struct str text);
static inline struct str istr_str(istr s)
{
    return str_of(s);
}
