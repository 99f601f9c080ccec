#include "history/versions/text_lines.h"

#include "base/map.h"
#include "base/mem.h"

/* The most cells in the longest-common-subsequence table. The limit also keeps each length within 16 bits. */
enum { CELLS_MAX = 4 * 1024 * 1024 };

struct text_lines text_lines_of(struct str text)
{
    struct text_lines l = {0};
    if (!text.n) return l;
    if (text.p[text.n - 1] == '\n') text.n--;
    for (struct str line; str_split(&text, '\n', &line);) {
        mem_grow(l.items, l.count, l.cap, 8);
        l.items[l.count++] = line;
    }
    return l;
}

void text_lines_free(struct text_lines *l)
{
    mem_free(l->items);
}

/* The lines between the first and the last difference. */
struct middle {
    struct str *old, *new;
    size_t olds, news, skipped;
    uint32_t *out;
};

static void match_in_order(const struct middle *m)
{
    size_t width = m->news + 1;
    /* Cell (i, k) is the length of the longest common subsequence from old line i and new line k onward. */
    mem_auto uint16_t *length = mem_zalloc((m->olds + 1) * width * sizeof *length);
    for (size_t i = m->olds; i--;)
        for (size_t k = m->news; k--;) {
            uint16_t *at = &length[i * width + k], more = at[1] > at[width] ? at[1] : at[width];
            *at = str_eq(m->old[i], m->new[k]) ? (uint16_t)(at[width + 1] + 1) : more;
        }
    for (size_t i = 0, k = 0; i < m->olds && k < m->news;) {
        const uint16_t *at = &length[i * width + k];
        if (str_eq(m->old[i], m->new[k]))
            m->out[k++] = (uint32_t)(m->skipped + i++);
        else if (at[width] >= at[1])
            i++;
        else
            k++;
    }
}

static void match_anywhere(const struct middle *m)
{
    struct map olds = {0};
    for (size_t i = 0; i < m->olds; i++) map_put(&olds, m->old[i].p, m->old[i].n, &m->old[i]);
    for (size_t k = 0; k < m->news; k++) {
        const struct str *found = map_get(&olds, m->new[k].p, m->new[k].n);
        if (found) m->out[k] = (uint32_t)(m->skipped + (size_t)(found - m->old));
    }
    map_free(&olds);
}

uint32_t *text_lines_match(const struct text_lines *older, const struct text_lines *newer)
{
    uint32_t *out = mem_alloc((newer->count + 1) * sizeof *out);
    size_t first = 0, olds = older->count, news = newer->count;
    for (size_t k = 0; k <= news; k++) out[k] = LINE_IS_NEW;
    for (; first < olds && first < news && str_eq(older->items[first], newer->items[first]);
         first++)
        out[first] = (uint32_t)first;
    while (olds > first && news > first && str_eq(older->items[olds - 1], newer->items[news - 1]))
        out[--news] = (uint32_t)--olds;
    if (olds == first || news == first) return out;
    const struct middle m = {
        older->items + first, newer->items + first, olds - first, news - first, first, out + first};
    if (m.olds * m.news <= CELLS_MAX)
        match_in_order(&m);
    else
        match_anywhere(&m);
    return out;
}
