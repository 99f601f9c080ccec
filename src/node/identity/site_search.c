#include "node/identity/site_search.h"

#include "base/mem.h"

enum { SEARCH_PAUSE_MS = 3000, SEARCH_SLOWDOWN_MAX = 100 };

static void search_add(struct search_addresses *list, struct mp address)
{
    if (mp_str(address).n && list->count < COUNT_OF(list->at))
        list->at[list->count++] = istr_get(mp_str(address));
}

static void search_replace(struct search_addresses *list, struct mp addresses)
{
    list->count = 0;
    mp_each(it, addresses) search_add(list, it.value);
}

static struct branch_path search_branch(struct mp answer)
{
    struct branch_path branch;
    bool is_valid = branch_path_parse(mp_str(mp_path(answer, "sites.branch")), &branch);
    return is_valid ? branch : (struct branch_path){0};
}

static bool is_from_standby(struct mp answer)
{
    return mp_bool(mp_path(answer, "sites.follows"), false);
}

/* A node without any leader takes whatever it learns, because a restored cluster may be all that is left. */
static bool search_is_astray(const struct site_search *s)
{
    return s->obeyed.origin && s->is_connected && (s->is_refusing || s->is_misinformed);
}

void site_search_note_welcome(struct site_search *s, const struct branch_path *obeyed,
                              bool is_refusing)
{
    s->obeyed = *obeyed;
    s->is_connected = true;
    s->is_refusing = is_refusing;
    s->found = NULL;
}

void site_search_note_answer(struct site_search *s, const char *address, struct mp answer)
{
    const struct branch_path branch = search_branch(answer);
    uint64_t slowdown = (uint64_t)mp_i64(mp_path(answer, "sites.slowdown"), s->slowdown);
    s->slowdown = slowdown < SEARCH_SLOWDOWN_MAX ? (unsigned)slowdown : SEARCH_SLOWDOWN_MAX;
    /* A welcome from before the cluster's first standby master names no branch. */
    if (!s->obeyed.origin && s->is_connected && !s->is_refusing && !branch.generation &&
        !is_from_standby(answer))
        s->obeyed = branch;
    enum branch_relation relation = branch_path_compare(&s->obeyed, &branch);
    s->is_misinformed = relation != BRANCH_SAME && relation != BRANCH_DESCENDANT;
    search_replace(&s->silent, mp_path(answer, "sites.silent"));
    if (s->is_misinformed) return;
    search_replace(&s->home, mp_path(answer, "sites.addresses"));
    mp_each(it, mp_get(answer, "masters")) search_add(&s->home, mp_get(it.value, "api"));
    if (relation == BRANCH_DESCENDANT || (s->is_refusing && !is_from_standby(answer)))
        s->found = istr_of(address);
}

bool site_search_prefers_voter(const struct site_search *s, struct mp answer)
{
    return s->is_connected && !s->is_refusing && is_from_standby(answer);
}

unsigned site_search_pause_ms(const struct site_search *s)
{
    return SEARCH_PAUSE_MS * (1 + s->slowdown);
}

const struct search_addresses *site_search_targets(const struct site_search *s)
{
    return search_is_astray(s) && s->home.count ? &s->home : &s->silent;
}

bool site_search_wants(const struct site_search *s, struct mp answer)
{
    const struct branch_path branch = search_branch(answer);
    enum branch_relation relation = branch_path_compare(&s->obeyed, &branch);
    return relation == BRANCH_DESCENDANT ||
           (relation == BRANCH_SAME && search_is_astray(s) && !is_from_standby(answer));
}
