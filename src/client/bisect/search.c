#include "client/bisect/search.h"

#include <string.h>

struct search search_begin(uint64_t good, uint64_t bad)
{
    return (struct search){{{good, false}, {bad, false}}, 2};
}

bool search_next(const struct search *s, size_t *stretch)
{
    uint64_t widest = 1;
    if (s->count == SEARCH_SKIPS_MAX + 2) return false;
    for (size_t i = 0; i + 1 < s->count; i++) {
        uint64_t width = s->marks[i + 1].revision - s->marks[i].revision;
        if (s->marks[i].adjoins || width <= widest) continue;
        widest = width;
        *stretch = i;
    }
    return widest > 1;
}

void search_record_result(struct search *s, size_t stretch, uint64_t revision,
                          enum search_result result)
{
    size_t at = stretch + 1, size = sizeof *s->marks;
    if (!revision) {
        s->marks[stretch].adjoins = true;
        return;
    }
    memmove(&s->marks[at + 1], &s->marks[at], (s->count++ - at) * size);
    s->marks[at].revision = revision;
    s->marks[at].adjoins = false;
    if (result == SEARCH_BAD) s->count = at + 1;
    if (result != SEARCH_GOOD) return;
    s->count -= at;
    memmove(s->marks, &s->marks[at], s->count * size);
}
