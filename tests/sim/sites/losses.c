/* Checks that each acknowledged write is either in the final log, or in the backup of lost changes that an operator
 * would be shown. */
#include "sites/site_sim.h"

#include "base/files.h"
#include "history/replay/log_documents.h"

#include <raft.h>

void losses_note_rewind(struct master_process *proc)
{
    struct sim_master *m = proc->m;
    struct site_sim *x = m->sim->sites;
    const struct machine *machine = machine_of(m);
    mem_auto struct site_file *f = mem_new(struct site_file);
    if (site_file_load(m->dir, f, NULL) || f->rewind_step != SITE_REWIND_SAVE) return;
    const struct log_bounds bounds = store_bounds(proc->store);
    const struct rewind_record r = {.m = m,
                                    .from = machine->branch,
                                    .to = branch_of_view(m->sim, &f->view),
                                    .voted = machine->voted,
                                    .fork_revision = f->rewind_to.revision,
                                    .last_term = bounds.last_term,
                                    .last_index = bounds.last_index};
    for (size_t i = 0; i < COUNT_IN(struct rewind_record, x->rewinds); i++) {
        const struct rewind_record *old = &ARRAY_OF(struct rewind_record, x->rewinds)[i];
        if (old->m == m && old->from == r.from && old->to == r.to && !old->is_read) return;
    }
    buf_append(&x->rewinds, &r, sizeof r);
}

/* The end of the log may be uncommitted, so the backup counts only as far as it agrees with the branch. */
static int backup_note_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                             uint64_t revision, const struct event *e)
{
    struct rewind_record *r = ctx;
    const struct revision_fact *f = branch_fact(r->from, revision);
    uint64_t value = 0;
    (void)head, (void)txn;
    if (e->kind == kind_configmap) str_to_u64(mp_str(doc_path(e->body, "data.v")), &value);
    if (!f || f->value != value) return E_NOTFOUND;
    if (!r->first_revision) r->first_revision = revision;
    r->last_revision = revision;
    return 0;
}

static void backup_read(struct rewind_record *r, const char *dir)
{
    const struct store_options options = {.dir = dir, .read_only = true, .no_fork = true};
    struct store *store = NULL;
    struct store_cursor *cursor = NULL;
    struct log_documents documents = {0};
    struct record record;
    struct error err = {0};
    int rc = store_open(&store, &options, &err);
    if (!rc) rc = store_cursor_open(store, store_bounds(store).first_index, &cursor, &err);
    while (!rc && !(rc = store_cursor_next(cursor, &record, &err)) &&
           record.index <= store_committed_get(store))
        if (record.type == RAFT_COMMAND)
            rc = log_documents_read(&documents, store, &record, NULL, backup_note_event, r, &err);
    if (rc && rc != E_NOTFOUND)
        sim_fail(r->m->sim, "the lost changes of %s cannot be read: %s", r->m->name, err.text);
    log_documents_clear(&documents);
    store_cursor_close(cursor);
    store_close(store);
}

void losses_read(struct sim_master *m)
{
    struct site_sim *x = m->sim->sites;
    medium_heal(m->medium);
    medium_crash(m->medium, true);
    for (size_t i = 0; i < COUNT_IN(struct rewind_record, x->rewinds); i++) {
        struct rewind_record *r = &ARRAY_OF(struct rewind_record, x->rewinds)[i];
        if (r->m != m || r->is_read) continue;
        mem_auto char *dir = site_loss_path(m->dir, &(struct site_loss){.branch = r->to->of.id});
        r->is_read = true;
        r->has_backup = files_exists(dir);
        if (r->has_backup) backup_read(r, dir);
    }
}

/* --keep-past may have dropped the beginning of the lost changes, as it would have on any master. */
static bool backup_holds(const struct rewind_record *r, const struct acknowledged *a)
{
    if (!r->has_backup || !branch_shares(r->from, a->branch, a->revision)) return false;
    if (r->m->sim->keep_past && (!r->first_revision || a->revision < r->first_revision))
        return true;
    return a->revision > r->fork_revision && a->revision >= r->first_revision &&
           a->revision <= r->last_revision;
}

static bool log_is_longer(const struct rewind_record *a, const struct rewind_record *b)
{
    return a->last_term != b->last_term ? a->last_term > b->last_term
                                        : a->last_index > b->last_index;
}

static bool gave_up_as_voter(const struct rewind_record *r, const struct acknowledged *a)
{
    return r->voted && r->from == a->branch && r->fork_revision < a->revision;
}

/* No majority of the old voters may exist whose longest log lacks the write. */
static void loss_check(struct sim *s, const struct acknowledged *a)
{
    const struct rewind_record *all = ARRAY_OF(struct rewind_record, s->sites->rewinds);
    size_t count = COUNT_IN(struct rewind_record, s->sites->rewinds);
    bool is_saved = false;
    for (const struct rewind_record *r = all; r < all + count; r++) {
        is_saved |= backup_holds(r, a);
        if (!gave_up_as_voter(r, a) || backup_holds(r, a) || a->branch->changes_members) continue;
        unsigned not_longer = 0;
        for (const struct rewind_record *other = all; other < all + count; other++)
            not_longer += gave_up_as_voter(other, a) && !log_is_longer(other, r);
        if (not_longer > a->branch->voters / 2)
            sim_fail(s, "%s has the longest log of a majority, but has not saved revision %" PRIu64,
                     r->m->name, a->revision);
    }
    if (!is_saved && !s->sites->discarded_changes)
        sim_fail(s, "revision %" PRIu64 " of branch %u was acknowledged, and is in no backup",
                 a->revision, a->branch->number);
}

/* Returns whether a branch on the way from `from` to `last`, in either direction, comes from a promotion. */
static bool promotion_separates(const struct branch *from, const struct branch *last)
{
    for (const struct branch *b = last; !branch_descends(from, b); b = b->parent)
        if (b->of.skips_to) return true;
    for (const struct branch *b = from; !branch_descends(last, b); b = b->parent)
        if (b->of.skips_to) return true;
    return false;
}

void losses_check(struct sim *s, struct branch *last)
{
    struct site_sim *x = s->sites;
    for (size_t i = 0; i < COUNT_IN(struct acknowledged, x->acknowledged); i++) {
        const struct acknowledged *a = &ARRAY_OF(struct acknowledged, x->acknowledged)[i];
        if (branch_shares(last, a->branch, a->revision)) continue;
        if (!promotion_separates(a->branch, last))
            sim_fail(s, "a switch has lost the acknowledged revision %" PRIu64, a->revision);
        x->counts.lost++;
        loss_check(s, a);
    }
}
