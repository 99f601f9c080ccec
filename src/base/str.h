/* Strings: slices that own nothing, and interned strings that are shared.
 *
 * A slice (`struct str`) points into memory with another owner, such as a document or a request. An
 * interned string (`istr`) exists once per process and text, so equality is pointer equality;
 * namespaces, node names and label texts are interned. Interning takes a lock and may be done on
 * any thread. An interned string is never freed: a cluster has few distinct names compared to its
 * objects, whose own names are not interned. */
#ifndef LOGSHIP_BASE_STR_H
#define LOGSHIP_BASE_STR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
    const char *p;
    size_t n;
};

#define STR(literal) ((struct str){(literal), sizeof(literal) - 1})
#define STR_ARGS(s)  (int)(s).n, str_not_null((s).p) /* for "%.*s" */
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
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}
static inline bool str_is(struct str a, const char *z)
{
    return a.n == strlen(z) && (a.n == 0 || memcmp(a.p, z, a.n) == 0);
}
int str_cmp(struct str a, struct str b); /* bytewise, as etcd orders keys */
bool str_starts(struct str a, const char *prefix);
bool str_ends(struct str a, const char *suffix);
/* Cuts the head up to `separator` off *rest; false when *rest is exhausted (p == NULL). */
bool str_split(struct str *rest, char separator, struct str *head);
bool str_to_u64(struct str text, uint64_t *out); /* decimal digits only, no overflow */
bool str_to_i64(struct str text, int64_t *out);
bool str_is_utf8(struct str s);

typedef const char *istr; /* NUL-terminated; compare with == */
istr istr_get(struct str text);
istr istr_of(const char *z);
/* NULL if the text was never interned. For names in reads, so that a client cannot fill the memory
 * with names that do not exist. */
istr istr_find(struct str text);
static inline struct str istr_str(istr s)
{
    return str_of(s);
}

#endif
