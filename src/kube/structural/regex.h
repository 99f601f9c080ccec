/* Regular expressions with Go's syntax (RE2). Matching takes bounded memory and time linear in the length of the text,
 * so patterns may come from clients. As in JSON Schema, patterns are not anchored. Any thread may use a compiled
 * pattern. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <stdint.h>

struct regex;

/* Compiles a pattern. On failure, it returns E_INVALID with a message in Go's format, such as "error parsing regexp:
 * missing ): `(a`". */
int regex_compile(struct str pattern, struct regex **out, struct error *err);
/* Frees a struct regex, which may be NULL. The parameter is a void pointer so that the function can be passed to
 * arena_on_free. */
void regex_free(void *regex);
bool regex_matches(const struct regex *r, struct str text);
/* Finds the leftmost match that starts at or after the byte offset `at`. Returns false if there is none. *out points
 * into `text`. */
bool regex_find(const struct regex *r, struct str text, size_t at, struct str *out);

/* Returns the worst-case cost of matching a text of `n` bytes, in steps of up to 0.5 microseconds, which callers charge
 * to their work limit. Most searches take about a nanosecond per byte. But if RE2's automaton grows too large, RE2
 * abandons it, and the cost per byte can then be proportional to the number of instructions in the pattern. For
 * example, `(a{1,30}){1,30}` has about two thousand instructions. */
uint64_t regex_worst_steps(const struct regex *r, size_t n);
