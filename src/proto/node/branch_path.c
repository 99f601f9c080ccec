#include "proto/node/branch_path.h"

#include <inttypes.h>

uint64_t branch_path_at(const struct branch_path *p, uint64_t generation)
{
    if (generation > p->generation || p->generation - generation >= p->count) return 0;
    return p->ids[p->count - 1 - (p->generation - generation)];
}

enum branch_relation branch_path_compare(const struct branch_path *own,
                                         const struct branch_path *other)
{
    if (!own->origin || own->origin != other->origin) return BRANCH_UNRELATED;
    uint64_t earlier = own->generation < other->generation ? own->generation : other->generation;
    uint64_t a = branch_path_at(own, earlier), b = branch_path_at(other, earlier);
    if (a && b && a != b) return BRANCH_SIBLING;
    if (own->generation == other->generation) return BRANCH_SAME;
    return other->generation > own->generation ? BRANCH_DESCENDANT : BRANCH_ANCESTOR;
}

void branch_path_put(const struct branch_path *p, struct buf *text)
{
    if (!p->origin) return;
    buf_printf(text, "%" PRIu64 " %" PRIu64, p->origin, p->generation);
    for (unsigned i = 0; i < p->count; i++) buf_printf(text, " %" PRIu64, p->ids[i]);
}

static bool take_number(struct str *rest, uint64_t *out)
{
    struct str word;
    return str_split(rest, ' ', &word) && str_to_u64(word, out);
}

bool branch_path_parse(struct str text, struct branch_path *out)
{
    struct branch_path p = {0};
    if (text.n) {
        if (!take_number(&text, &p.origin) || !take_number(&text, &p.generation)) return false;
        for (; text.p; p.count++)
            if (p.count == BRANCH_PATH_MAX || !take_number(&text, &p.ids[p.count]) ||
                !p.ids[p.count])
                return false;
        if (!p.origin || !p.count || p.count - 1 > p.generation) return false;
    }
    *out = p;
    return true;
}
