#include "base/word_match.h"

#include <ctype.h>

/* Returns whether a word of the text goes on across this place. */
static bool is_inside_word(struct str text, const char *at)
{
    if (at == text.p || at == text.p + text.n) return false;
    unsigned char before = (unsigned char)at[-1], after = (unsigned char)*at;
    if (!isalnum(before) || !isalnum(after)) return false;
    if (!isupper(after)) return true;
    /* The last capital of "TLSError" starts a word. */
    return isupper(before) && (at + 1 == text.p + text.n || !islower((unsigned char)at[1]));
}

static bool text_has_part(struct str text, struct str part)
{
    const char *end = text.p + text.n;
    for (const char *at = text.p; (at = memmem(at, (size_t)(end - at), part.p, part.n)); at++)
        if (!is_inside_word(text, at) && !is_inside_word(text, at + part.n)) return true;
    return false;
}

bool text_has(struct str text, const char *parts)
{
    for (struct str rest = str_of(parts), part; text.n && str_split(&rest, '|', &part);)
        if (part.n && text_has_part(text, part)) return true;
    return false;
}
