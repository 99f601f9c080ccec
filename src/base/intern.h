/* Interned strings (base/str.h) that are freed again, for text that tenants choose.
 *
 * A held string equals the interned string with the same text. It lives until its last holder releases it, or forever
 * once istr_get has returned it. Until then, istr_find does not see it. Its address may be reused, so a digest that
 * outlives the holder must cover istr_text instead. Any thread may call these functions. */
#pragma once

#include "base/str.h"

/* Works like istr_get for formatted text. The result is never freed, so it suits the paths and names of a command. */
istr istr_printf(const char *format, ...) __attribute__((format(printf, 1, 2), returns_nonnull));
istr istr_hold(struct str text);
/* Adds a holder to a string that is already held or interned, and returns it. */
istr istr_retain(istr s);
void istr_release(istr s); /* `s` may be NULL. */
/* Returns the whole text, which may contain NUL bytes. */
struct str istr_text(istr s);
/* Returns the number of strings that are held or interned. */
size_t istr_count(void);
