/* The tree of all branches of the log. The first voter that stores or folds a part of a branch defines it, and every
 * other master must have the same entries, changes and states there. */
#include "sites/site_sim.h"

/* Returns the element at `position` of an array, which grows with zeros as needed. */
static void *array_at(struct buf *array, uint64_t position, size_t size)
{
    size_t needed = (position + 1) * size;
    if (array->len < needed) {
        memset(buf_reserve(array, needed - array->len), 0, needed - array->len);
        array->len = needed;
    }
    return array->data + position * size;
}

static struct branch *branch_find(struct site_sim *x, uint64_t id)
{
    for (unsigned i = x->branch_count; i-- > 0;)
        if (x->branches[i].of.id == id) return &x->branches[i];
    return NULL;
}

static void branch_check_handover(struct sim *s, const struct branch *b)
{
    for (unsigned i = 1; i < b->number; i++)
        if (s->sites->branches[i].parent == b->parent && !s->sites->branches[i].of.skips_to)
            sim_fail(s, "branch %u has handed over twice", b->parent->number);
}

struct branch *branch_of_view(struct sim *s, const struct site_view *v)
{
    struct site_sim *x = s->sites;
    const struct site_branch *of = site_view_branch(v);
    if (!v->generation) x->branches[0].of.id = of->id;
    struct branch *b = branch_find(x, of->id);
    if (b && memcmp(&b->of.fork, &of->fork, sizeof of->fork) != 0)
        sim_fail(s, "branch %u has two forks, at entries %" PRIu64 " and %" PRIu64, b->number,
                 b->of.fork.index, of->fork.index);
    if (b) return b;
    if (strcmp(of->site, "stranger") == 0) sim_fail(s, "a master follows an unlisted one");
    if (v->last_id > BRANCHES_MAX * MEMBER_SLOTS) sim_fail(s, "a follower has used up the IDs");
    if (x->branch_count == BRANCHES_MAX) sim_fail(s, "there are too many branches");
    b = &x->branches[x->branch_count];
    *b = (struct branch){.of = *of,
                         .parent = branch_find(x, of[-1].id),
                         .number = x->branch_count++,
                         .voters = v->founder_count};
    if (!b->parent) sim_fail(s, "branch %u has an unknown parent", b->number);
    sim_log(s, "--- branch %u of %s with %u founders %s branch %u at entry %" PRIu64 ", r%" PRIu64,
            b->number, of->site, b->voters, of->skips_to ? "forks from" : "continues",
            b->parent->number, of->fork.index, of->fork.revision);
    x->counts.promotions += of->skips_to != 0;
    x->counts.switches += !of->skips_to;
    if (!of->skips_to) branch_check_handover(s, b);
    return b;
}

bool branch_descends(const struct branch *b, const struct branch *ancestor)
{
    while (b && b != ancestor) b = b->parent;
    return b != NULL;
}

struct branch *branch_owner(struct branch *b, uint64_t revision)
{
    while (b->parent && revision <= b->of.fork.revision) b = b->parent;
    return b;
}

bool branch_shares(struct branch *b, struct branch *seen, uint64_t revision)
{
    return branch_owner(b, revision) == branch_owner(seen, revision);
}

struct revision_fact *branch_fact(struct branch *b, uint64_t revision)
{
    enum { REVISIONS_MAX = 1 << 20 };
    b = branch_owner(b, revision);
    uint64_t first = b->of.skips_to ? b->of.skips_to : b->of.fork.revision;
    if (revision < first || revision - first > REVISIONS_MAX) return NULL;
    return array_at(&b->facts, revision - first, sizeof(struct revision_fact));
}

static struct revision_fact *fact_of_process(struct master_process *proc, uint64_t revision)
{
    struct revision_fact *f = branch_fact(proc->site->branch, revision);
    if (!f)
        sim_fail(proc->m->sim, "%s has revision %" PRIu64 ", which branch %u skips", proc->m->name,
                 revision, proc->site->branch->number);
    return f;
}

static uint64_t value_of(const struct object *o)
{
    uint64_t value = 0;
    if (o && o->id->kind == kind_configmap) str_to_u64(mp_str(doc_path(o->body, "data.v")), &value);
    return value;
}

void branch_check_next(struct master_process *proc, uint64_t at, const struct feed_change *c)
{
    struct sim *s = proc->m->sim;
    const struct revision_fact *f = fact_of_process(proc, c->revision);
    if (c->revision <= at || !f->changes_object || f->type != c->type ||
        f->value != value_of(c->after))
        sim_fail(s, "a watch at %s gets a repeated or unknown change at revision %" PRIu64,
                 proc->m->name, c->revision);
    for (uint64_t r = c->revision;;) {
        const struct branch *owner = branch_owner(proc->site->branch, r);
        r = r == owner->of.skips_to ? owner->of.fork.revision : r - 1;
        if (r == at) return;
        if (r < at || fact_of_process(proc, r)->changes_object)
            sim_fail(s, "a watch at %s goes from revision %" PRIu64 " to %" PRIu64, proc->m->name,
                     at, c->revision);
    }
}

static void change_folded(struct subscriber *sub, const struct change *c)
{
    struct master_process *proc = container_of(sub, struct master_process, observer);
    struct sim *s = proc->m->sim;
    struct revision_fact *f = fact_of_process(proc, c->revision);
    const struct object *o = c->after ? c->after : c->before;
    if (f->changes_object ? f->type != c->type || f->value != value_of(c->after)
                          : proc->core.follows)
        sim_fail(s, "%s applies another event at revision %" PRIu64, proc->m->name, c->revision);
    if (f->changes_object) return;
    f->changes_object = true;
    f->type = c->type;
    f->value = value_of(c->after);
    if (s->verbose || o->id->kind == kind_secret)
        sim_log(s, "  r%" PRIu64 " of branch %u: %s %s %s by %.*s", c->revision,
                proc->site->branch->number, event_type_name(c->type), o->id->kind->key, o->id->name,
                STR_ARGS(c->txn->user));
    if (c->after && o->id->kind == kind_secret &&
        !seal_can_decrypt((void *)&cluster_seal_keys, c->after))
        sim_fail(s, "Secret %s is sealed with another key", o->id->name);
    if (proc->core.sites->is_closed)
        sim_fail(s, "%s applies revision %" PRIu64 " after a handover", proc->m->name, c->revision);
}

static void state_compare(struct subscriber *sub)
{
    struct master_process *proc = container_of(sub, struct master_process, observer);
    const struct world *w = proc->core.world;
    if (!w->revision) return;
    struct revision_fact *f = fact_of_process(proc, w->revision);
    if (f->has_digest && !digest_equal(&f->digest, &w->digest))
        sim_fail(proc->m->sim, "%s has another state at revision %" PRIu64 " of branch %u",
                 proc->m->name, w->revision, proc->site->branch->number);
    if (f->has_digest) return;
    f->has_digest = true;
    f->digest = w->digest;
    proc->m->sim->counts.entries++;
    sim_mix(proc->m->sim, "fold", &w->digest, sizeof w->digest);
}

static void state_restored(struct subscriber *sub)
{
    container_of(sub, struct master_process, observer)->m->sim->counts.restores++;
    state_compare(sub);
}

void branches_subscribe(struct master_process *proc)
{
    proc->observer = (struct subscriber){.name = "branches",
                                         .changed = change_folded,
                                         .entry_done = state_compare,
                                         .restored = state_restored};
    world_subscribe(proc->core.world, &proc->observer);
}

/* Returns true if the entry was known. Its hash chain value then vouches for all earlier entries. */
static bool chain_compare(struct master_process *proc, uint64_t index, const struct digest *chain)
{
    static const struct digest unknown;
    struct branch *b = proc->site->branch;
    while (b->parent && index <= b->of.fork.index) b = b->parent;
    struct digest *known = array_at(&b->chains, index - b->of.fork.index, sizeof *known);
    bool is_known = !digest_equal(known, &unknown);
    if (is_known && !digest_equal(known, chain))
        sim_fail(proc->m->sim, "the log of %s differs from branch %u at entry %" PRIu64,
                 proc->m->name, proc->site->branch->number, index);
    *known = *chain;
    return is_known;
}

/* A voter's entries count once they are committed. All of a follower's entries count, and it may define none. */
void branches_check_process(struct master_process *proc)
{
    struct site_process *p = proc->site;
    const struct quorum_status q = quorum_status(proc->core.quorum);
    uint64_t last = q.applied_index < q.stored_index ? q.applied_index : q.stored_index;
    struct digest chain;
    if (proc->core.follows) last = store_bounds(proc->store).last_index;
    for (uint64_t i = last; i > p->checked_index; i--) {
        if (store_chain_at(proc->store, i, &chain, NULL) || chain_compare(proc, i, &chain)) break;
        if (proc->core.follows && !proc->m->medium->failed_us && i > p->branch->of.fork.index + 2)
            sim_fail(proc->m->sim, "%s has entry %" PRIu64 ", which branch %u has not committed",
                     proc->m->name, i, p->branch->number);
    }
    p->checked_index = last;
}
