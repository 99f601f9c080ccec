#include "base/spelling.h"

#include <ctype.h>

enum { SPELLING_WORD_MAX = 63 };

static size_t spelling_least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Returns the Levenshtein distance, ignoring case. */
static size_t spelling_distance(struct str a, struct str b)
{
    size_t row[SPELLING_WORD_MAX + 1] = {0};
    for (size_t j = 0; j <= b.n; j++) row[j] = j;
    for (size_t i = 0; i < a.n; i++) {
        size_t diagonal = row[0]++;
        for (size_t j = 0; j < b.n; j++) {
            size_t replaced =
                diagonal + (tolower((unsigned char)a.p[i]) != tolower((unsigned char)b.p[j]));
            diagonal = row[j + 1];
            row[j + 1] = spelling_least(replaced, 1 + spelling_least(row[j], row[j + 1]));
        }
    }
    return row[b.n];
}

void spelling_consider(struct spelling *s, const char *word)
{
    struct str known = str_of(word);
    if (s->typed.n < 2 || s->typed.n > SPELLING_WORD_MAX || known.n > SPELLING_WORD_MAX) return;
    size_t distance = spelling_distance(s->typed, known);
    bool is_start = s->typed.n < known.n && !memcmp(s->typed.p, word, s->typed.n);
    if (!is_start && distance > (s->typed.n < 4 ? 1 : 2 + s->typed.n / 8)) return;
    if (s->closest && distance >= s->distance) return;
    s->closest = word;
    s->distance = distance;
}
