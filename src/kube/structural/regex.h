/* Regular expressions with Go's syntax (RE2). Matching takes time linear in the text and bounded
 * memory, so patterns may come from clients. Patterns are not anchored, as in JSON schemas. Any
 * thread may use a compiled pattern. */
#ifndef LOGSHIP_KUBE_STRUCTURAL_REGEX_H
#define LOGSHIP_KUBE_STRUCTURAL_REGEX_H

#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct regex;

/* Fails with E_INVALID and Go's text: "error parsing regexp: missing ): `(a`". */
int regex_compile(struct str pattern, struct regex **out, struct error *err);
void regex_free(void *regex); /* takes a struct regex or NULL; the type fits arena_on_free */
bool regex_matches(const struct regex *r, struct str text);
/* The first and leftmost match from the byte `at` on; it points into the text. */
bool regex_find(const struct regex *r, struct str text, size_t at, struct str *out);

/* Most searches take a nanosecond for a byte. But where RE2's automaton grows too large, it gives that up, and
 * each byte may then cost as much as the pattern has instructions, which `(a{1,30}){1,30}` has two thousand
 * of. This is that worst case for a text of n bytes, in steps of up to 0.5 us. Callers count them as work. */
uint64_t regex_worst_steps(const struct regex *r, size_t n);

#endif
