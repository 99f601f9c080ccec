#include "history/backup/single/branches.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "history/repair/loss.h"
#include "history/verify/compare.h"
#include "proto/log/event.h"
#include "proto/scalar/timefmt.h"
#include "store/keyframe/keyframe.h"

#include <inttypes.h>
#include <stdlib.h>

/* --- Older copies --- */

static struct stale_disk_evidence evidence_of(const struct master_log *c)
{
    struct stale_disk_evidence evidence = {0};
    (void)store_stale_disk_get(c->store, &evidence, NULL);
    return evidence;
}

/* Returns the random ID of this start of the master, or 0 if its directory does not list it. */
static uint64_t copy_start_id(const struct master_log *c, uint64_t start)
{
    mem_auto struct store_incarnations *starts = mem_new(struct store_incarnations);
    if (store_incarnations_get(c->store, starts, NULL) || start > starts->incarnation) return 0;
    const uint64_t age = starts->incarnation - start;
    return age < starts->count ? starts->start_ids[starts->count - 1 - age] : 0;
}

/* The masters remember each other's last start, so a directory that lacks that start was copied before it. */
static void copy_check_starts(struct master_log *c, const struct master_log *witness)
{
    struct store_identity identity;
    const struct stale_disk_evidence own = evidence_of(c), seen = evidence_of(witness);
    if (!own.incarnation || store_identity_get(c->store, &identity, NULL)) return;
    for (const struct store_peer *p = seen.peers; p < seen.peers + seen.count; p++) {
        if (p->id != identity.server_id) continue;
        const uint64_t start_id = copy_start_id(c, p->incarnation);
        if (p->incarnation > own.incarnation)
            error_set(&c->older, E_DENIED,
                      "it is from start number %" PRIu64 " of this master, and %s has seen number "
                      "%" PRIu64,
                      own.incarnation, witness->name, p->incarnation);
        else if (start_id && p->start_id && start_id != p->start_id)
            error_set(&c->older, E_DENIED,
                      "%s has seen another start of this master as number %" PRIu64, witness->name,
                      p->incarnation);
    }
}

static void copy_check_age(struct branches *b, struct master_log *c)
{
    for (size_t i = 0; i < b->copy_count; i++)
        if (&b->copies[i] != c) copy_check_starts(c, &b->copies[i]);
    if (!c->older.code && evidence_of(c).refused == STALE_DISK_PROVED)
        error_set(&c->older, E_DENIED, "another master has refused it");
}

/* --- Comparing two logs --- */

/* A follower that was far behind may have received a keyframe but not yet the log before it. */
static void copy_find_end(struct master_log *c)
{
    const struct log_bounds bounds = store_bounds(c->store);
    const uint64_t hint = store_committed_get(c->store);
    struct keyframe *k;
    c->end = (struct log_position){bounds.last_term, bounds.last_index};
    c->committed = hint;
    if (keyframe_open(c->store, UINT64_MAX, &k, NULL)) return;
    const struct keyframe_meta *meta = keyframe_meta(k);
    if (meta->index > c->end.index) c->end = (struct log_position){meta->term, meta->index};
    if (hint && meta->index > hint) c->committed = meta->index;
    keyframe_close(k);
}

/* Sets *out to the first entry of `c` that `head` lacks, or to 0 if `head` continues it. Where `head` has dropped the
 * entries that would show it, only the terms can be compared, and they prove nothing for an older copy. */
static int copy_find_fork(const struct master_log *c, const struct master_log *head, uint64_t *out,
                          struct error *err)
{
    struct log_difference d;
    const uint64_t begin = store_bounds(head->store).first_index,
                   own_begin = store_bounds(c->store).first_index;
    int rc = logs_compare(c->store, head->store, &d, err);
    if (rc) return error_wrap(err, rc, "%s cannot be compared with %s", c->name, head->name);
    *out = d.first;
    if (d.first) return 0;
    if (c->end.index > head->end.index)
        *out = head->end.index < own_begin ? own_begin : head->end.index + 1;
    if (c->end.index >= begin || *out) return 0;
    uint64_t term = UINT64_MAX;
    (void)store_term_at(head->store, begin - 1, &term, NULL);
    if (c->end.term > term || (head->older.code && !c->older.code)) *out = own_begin;
    return 0;
}

/* Adds the log to the branches that continue it, or as a new one. Logs come in Raft's order, so none continues an
 * earlier one. */
static int branches_add(struct branches *b, struct master_log *c, struct error *err)
{
    struct branch own = {.head = c};
    size_t continued = 0;
    c->branch = b->count;
    for (size_t i = 0; i < b->count; i++) {
        uint64_t fork;
        int rc = copy_find_fork(c, b->items[i].head, &fork, err);
        if (rc) return rc;
        c->is_in[i] = !fork;
        if (!fork && !continued++) c->branch = i;
        if (fork > own.first) own.first = fork;
    }
    c->is_shared = continued > 1;
    if (continued) return 0;
    c->is_in[b->count] = true;
    b->items[b->count++] = own;
    return 0;
}

/* --- The changes of a branch --- */

struct writer {
    uint64_t changes;
    size_t size;
    char user[];
};

static bool note_writer(void *writers, const struct txn *txn, uint64_t revision,
                        const struct event *e)
{
    struct writer *w = map_get(writers, txn->user.p, txn->user.n);
    (void)revision, (void)e;
    if (!w) {
        w = mem_zalloc(sizeof *w + txn->user.n);
        w->size = txn->user.n;
        if (w->size) memcpy(w->user, txn->user.p, w->size);
        map_put(writers, w->user, w->size, w);
    }
    w->changes++;
    return false;
}

static int writer_order(const void *a, const void *b)
{
    const struct writer *x = *(const struct writer *const *)a,
                        *y = *(const struct writer *const *)b;
    if (x->changes != y->changes) return x->changes < y->changes ? 1 : -1;
    return str_cmp((struct str){x->user, x->size}, (struct str){y->user, y->size});
}

/* Frees the writers, after it has added up their changes and named the busiest. */
static void branch_take_writers(struct branch *b, struct map *writers)
{
    enum { WRITERS_SHOWN = 5 };
    mem_auto struct writer **all = mem_alloc((writers->count + 1) * sizeof(struct writer *));
    size_t count = 0;
    for (size_t at = 0; (all[count] = map_next(writers, &at));) count++;
    map_free(writers);
    qsort(all, count, sizeof(struct writer *), writer_order);
    for (size_t i = 0; i < count; i++) {
        b->changes += all[i]->changes;
        if (i < WRITERS_SHOWN) {
            if (i) buf_puts(&b->writers, ", ");
            printable_put_word((struct str){all[i]->user, all[i]->size}, &b->writers);
            buf_printf(&b->writers, " (%" PRIu64 ")", all[i]->changes);
        }
        mem_free(all[i]);
    }
    if (count > WRITERS_SHOWN) buf_printf(&b->writers, " and %zu more", count - WRITERS_SHOWN);
}

/* A damaged entry counts as one with changes, because it may have had some. */
static int branch_read(struct branch *b, struct error *err)
{
    struct store *s = b->head->store;
    const uint64_t begin = store_bounds(s).first_index;
    struct store_cursor *cursor;
    struct record r;
    struct map writers = {0};
    uint64_t next = b->first > begin ? b->first : begin;
    int rc = store_cursor_open(s, next, &cursor, err);
    if (rc) return rc;
    while (!(rc = store_cursor_next(cursor, &r, err)) || rc == E_CORRUPT) {
        if (rc) store_cursor_skip(cursor);
        b->has_damage |= rc != 0;
        if ((rc || r.first_revision) && !b->entries++) b->first_change = next;
        next = rc ? next + 1 : r.index + 1;
        if (rc || !r.first_revision) continue;
        b->last_ms = r.time_ms;
        (void)entry_find(r.payload, note_writer, NULL, &writers, NULL);
    }
    store_cursor_close(cursor);
    branch_take_writers(b, &writers);
    return rc == E_NOTFOUND ? 0 : rc;
}

/* The file with the commit index may lag, so the other evidence counts too. A leader proposes an entry with changes
 * only when all earlier entries are committed, so only the last such entry can be uncommitted. */
static bool branch_may_be_committed(const struct branches *all, const struct branch *b)
{
    const struct stale_disk_evidence seen = evidence_of(b->head);
    unsigned holders = 1;
    for (const struct store_peer *p = seen.peers; p < seen.peers + seen.count; p++)
        holders += p->term == b->head->end.term && p->index >= b->first_change;
    if (b->entries > 1 || holders * 2 > seen.count + 1) return true;
    for (const struct master_log *c = all->copies; c < all->copies + all->copy_count; c++) {
        const bool is_own = c->branch == b->head->branch;
        if (is_own ? !c->committed || c->committed >= b->first_change : c->older.code != 0)
            return true;
    }
    return false;
}

static enum branch_worth branch_judge(const struct branches *all, const struct branch *b)
{
    const struct log_bounds log = store_bounds(b->head->store);
    const bool has_unread = b->first < log.first_index || b->head->end.index > log.last_index;
    /* Raft would commit the most up-to-date log as it is, and a restore's entry without changes counts there too. */
    if (b == all->items) return b->entries || has_unread ? BRANCH_COMMITTED : BRANCH_EMPTY;
    if (!b->changes && !b->has_damage && !has_unread) return BRANCH_EMPTY;
    for (const struct branch *newer = all->items; b->last_ms && newer < b; newer++)
        if (!loss_find_restore(newer->head->store, b->last_ms, NULL)) return BRANCH_DISCARDED;
    return has_unread || branch_may_be_committed(all, b) ? BRANCH_COMMITTED : BRANCH_UNCOMMITTED;
}

/* The first branch is measured from the earliest entry at which another one leaves it, or as a whole if another one
 * begins only after its end. */
static int branches_weigh(struct branches *all, struct error *err)
{
    struct branch *newest = all->items;
    newest->first = UINT64_MAX;
    for (size_t i = all->count; i-- > 0;) {
        struct branch *b = &all->items[i];
        if (i && b->first < newest->first)
            newest->first = b->first > newest->head->end.index ? 1 : b->first;
        int rc = branch_read(b, err);
        if (rc) return error_wrap(err, rc, "%s", b->head->name);
        b->worth = branch_judge(all, b);
        all->committed += b->worth == BRANCH_COMMITTED;
    }
    return 0;
}

static int copy_order(const void *a, const void *b)
{
    const struct master_log *x = *(const struct master_log *const *)a,
                            *y = *(const struct master_log *const *)b;
    if (log_position_is_before(x->end, y->end)) return 1;
    return log_position_is_before(y->end, x->end) ? -1 : (x > y) - (x < y);
}

int branches_find(struct branches *out, struct master_log *copies, size_t count, struct error *err)
{
    mem_auto struct master_log **sorted = mem_alloc((count + 1) * sizeof(struct master_log *));
    *out = (struct branches){.copies = copies,
                             .copy_count = count,
                             .items = mem_zalloc((count + 1) * sizeof *out->items)};
    for (size_t i = 0; i < count; i++) {
        sorted[i] = &copies[i];
        copies[i].is_in = mem_zalloc(count * sizeof *copies[i].is_in);
        copy_find_end(&copies[i]);
        copy_check_age(out, &copies[i]);
    }
    qsort(sorted, count, sizeof(struct master_log *), copy_order);
    int rc = 0;
    for (size_t i = 0; !rc && i < count; i++) rc = branches_add(out, sorted[i], err);
    return rc || out->count < 2 ? rc : branches_weigh(out, err);
}

void branches_free(struct branches *b)
{
    for (size_t i = 0; i < b->count; i++) buf_free(&b->items[i].writers);
    for (size_t i = 0; i < b->copy_count; i++) mem_free(b->copies[i].is_in);
    mem_free(b->items);
    *b = (struct branches){0};
}

/* --- Choosing --- */

static int branches_find_named(const struct branches *b, const char *name, size_t *out,
                               struct error *err)
{
    for (const struct master_log *c = b->copies; c < b->copies + b->copy_count; c++) {
        if (strcmp(c->name, name) != 0) continue;
        *out = c->branch;
        if (!c->is_shared) return 0;
        return error_set(err, E_CONFLICT,
                         "the log of %s ends before the branches diverge; name one of the branches "
                         "above with --branch",
                         name);
    }
    return error_set(err, E_INVALID,
                     "--branch %.40s names no master whose log can be read; name a directory such "
                     "as m1",
                     name);
}

int branches_choose(const struct branches *b, const char *name, size_t *out, struct error *err)
{
    if (name) return branches_find_named(b, name, out, err);
    if (b->committed > 1)
        return error_set(
            err, E_CONFLICT,
            "these directories have %zu different histories, and only one can be "
            "kept. Choose one of the branches above: 'logship restore' and 'logship "
            "init --restore' take --branch NAME, and other commands take that master's "
            "directory",
            b->committed);
    *out = 0;
    while (b->committed && b->items[*out].worth != BRANCH_COMMITTED) ++*out;
    return 0;
}

void branches_put(const struct branches *all, size_t branch, struct buf *out)
{
    static const char *const notes[] = {
        [BRANCH_COMMITTED] = "",
        [BRANCH_UNCOMMITTED] = ", not committed as far as these files show",
        [BRANCH_DISCARDED] = ", discarded by an earlier restore",
        [BRANCH_EMPTY] = "",
    };
    const struct branch *b = &all->items[branch];
    char time[TIME_TEXT];
    buf_printf(out, "  branch %s: %" PRIu64 " change%s from entry %" PRIu64 " on%s\n",
               b->head->name, b->changes, b->changes == 1 ? "" : "s", b->first, notes[b->worth]);
    time_format_ms(b->last_ms, time);
    if (b->changes)
        buf_printf(out, "    last change: %s\n    writers: %s\n", time, b->writers.data);
    for (const struct master_log *c = all->copies; c < all->copies + all->copy_count; c++) {
        if (c->branch != branch || c->is_shared) continue;
        buf_printf(out, "    %s has it up to entry %" PRIu64 "%s%s\n", c->name, c->end.index,
                   c->older.code ? ", and is an older copy of its data: " : "", c->older.text);
    }
}
