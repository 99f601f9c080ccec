#include "node/network/report/culprits.h"

static void search_refused(struct culprit_search *s, size_t first, size_t count,
                           const struct error *why)
{
    if (count == 1) {
        s->blame(s, first, why);
        return;
    }
    struct error part = {0};
    size_t half = count / 2;
    if (!s->accepts(s, first, half, &part)) search_refused(s, first, half, &part);
    if (!s->accepts(s, first + half, count - half, &part))
        search_refused(s, first + half, count - half, &part);
}

int culprits_find(struct culprit_search *s, size_t count, struct error *err)
{
    struct error why = {0}, empty = {0};
    if (!count || s->accepts(s, 0, count, &why)) return 0;
    if (!s->accepts(s, 0, 0, &empty)) return error_set(err, E_IO, "%s", empty.text);
    search_refused(s, 0, count, &why);
    return 0;
}
