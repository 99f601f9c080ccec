#include "history/index/index_postings.h"

#include "base/mem.h"

void postings_end_block(struct postings *p)
{
    size_t kept = p->sorted;
    if (p->count > p->sorted) postings_sort(p->items + p->sorted, p->count - p->sorted);
    for (size_t i = p->sorted; i < p->count; i++)
        if (i == p->sorted || (p->items[i] ^ p->items[kept - 1]) > ALL_SLICES)
            p->items[kept++] = p->items[i];
        else
            p->items[kept - 1] |= p->items[i];
    for (size_t i = p->sorted; i < kept; i++)
        p->places[postings_slot(p->items[i])] |= 1ULL << p->blocks / 8 % 64;
    if (kept > p->sorted && p->blocks < PART_BLOCKS) p->ends[p->blocks++] = kept;
    p->count = p->sorted = kept;
}

static void postings_add(struct postings *p, uint64_t hash)
{
    uint64_t posting = posting_of(hash, p->block) | p->slice;
    uint32_t *recent = &p->recent[hash % COUNT_OF(p->recent)];
    if (*recent >= p->sorted && *recent < p->count && (p->items[*recent] ^ posting) <= ALL_SLICES) {
        p->items[*recent] |= posting;
        return;
    }
    *recent = (uint32_t)p->count;
    if (p->count == p->cap) {
        p->cap = p->cap ? p->cap * 2 : 1024;
        p->items = mem_resize(p->items, p->cap * sizeof *p->items);
    }
    p->items[p->count++] = posting;
}

/* Adds the term both alone and within the namespace with this hash, unless that is 0. */
static void postings_add_within(struct postings *p, uint64_t hash, uint64_t ns)
{
    postings_add(p, hash);
    if (ns) postings_add(p, hash ^ ns);
}

/* Adds the postings for the user and the caller, and returns whether either is a person. The caller is cached, because
 * thousands of consecutive changes have the same one. */
static bool add_user(struct postings *p, const struct txn *txn, uint64_t ns)
{
    past_term user = term_of_user(txn->user);
    bool is_person = past_is_person(txn->user);
    postings_add_within(p, user.hash, is_person ? ns : 0);
    if (!past_may_be_impersonated(txn)) return is_person;
    if (txn->caller.revision != p->caller) {
        struct str name = mp_str(mp_get(caller_find(&p->callers, txn), "user"));
        p->caller = txn->caller.revision;
        p->caller_user = name.n ? term_of_user(name) : (past_term){0};
        p->caller_is_person = past_is_person(name);
    }
    if (p->caller_user.also && p->caller_user.hash != user.hash)
        postings_add_within(p, p->caller_user.also, ns);
    return p->caller_is_person || is_person;
}

static void add_txn(struct postings *p, const struct txn *txn, uint64_t ns, bool is_origin)
{
    bool person = add_user(p, txn, ns);
    if (request_id_is_given(&txn->request)) postings_add(p, term_of_request(&txn->request).hash);
    if (is_origin) postings_add_within(p, term_of_origins().hash, ns);
    if (is_origin && person) postings_add_within(p, term_of_people().hash, ns);
}

/* The change may have been indexed before it was attributed, so its block gets the new terms too. */
static void add_attribution(struct postings *p, const struct txn *txn, uint64_t ns)
{
    uint64_t own = p->block, part = part_of(block_of(txn->cause));
    if (part == part_of(own)) {
        p->block = block_of(txn->cause);
        p->slice = 1U << slice_of(txn->cause);
        add_txn(p, txn, ns, true);
        p->block = own;
        return;
    }
    if (!p->outdated_end || part < p->outdated_first) p->outdated_first = part;
    if (part >= p->outdated_end) p->outdated_end = part + 1;
}

bool postings_add_event(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct postings *p = ctx;
    if (revision <= p->revision) return false;
    p->revision = revision;
    if (block_of(revision) != p->block) {
        postings_end_block(p);
        p->block = block_of(revision);
    }
    uint64_t ns = e->ns.n ? term_of_namespace(e->ns).hash : 0;
    p->slice = 1U << slice_of(revision);
    if (e->type == EVENT_ATTRIBUTED) {
        add_attribution(p, txn, ns);
        return false;
    }
    bool created = e->type == EVENT_CREATED;
    postings_add(p, (created ? term_of_created : term_of_object)(e->kind, e->ns, e->name).hash);
    postings_add_within(p, term_of_kind(e->kind).hash, ns);
    if (ns) postings_add(p, ns);
    add_txn(p, txn, ns, past_is_origin(txn, e));
    if (!kind_has_body_term(e->kind)) return false;
    if (e->type != EVENT_STATUS) postings_add(p, term_of_body(e->kind, e->ns, e->name).hash);
    return e->type == EVENT_STATUS;
}

int postings_add_status(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    (void)head, (void)txn, (void)revision;
    if (e->body || e->made_body) postings_add(ctx, term_of_body(e->kind, e->ns, e->name).hash);
    return 0;
}
