#include "history/repair/startable.h"

#include "base/mem.h"
#include "base/trace.h"
#include "history/index/chunk_file.h"
#include "history/repair/loss.h"
#include "history/repair/repair.h"
#include "store/keyframe/keyframe.h"
#include "store/log/record.h"

#include <inttypes.h>

/* A damaged entry cannot contradict the keyframe. */
static bool log_passes_through(struct store *s, const struct record_base *point)
{
    struct digest chain;
    if (point->index > store_bounds(s).last_index) return false;
    if (store_chain_at(s, point->index, &chain, NULL) &&
        store_chain_after(s, point->index, &chain, NULL))
        return true;
    return digest_equal(&chain, &point->chain);
}

static int newest_keyframe(struct store *s, uint64_t *at_most, struct record_base *out,
                           struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_open(s, *at_most, &k, err);
    if (rc) return rc;
    const struct keyframe_meta *meta = keyframe_meta(k);
    *out = (struct record_base){.index = meta->index, .term = meta->term, .chain = meta->chain};
    *at_most = meta->revision;
    keyframe_close(k);
    return 0;
}

/* This follows raft/snapshot/keyframes.c, which uses a keyframe beyond the log only if there is no other way. */
int startable_find_base(struct store *s, uint64_t *out_index, struct error *err)
{
    const struct log_bounds bounds = store_bounds(s);
    struct record_base end = {0};
    bool has_later = false;
    for (uint64_t revision = UINT64_MAX;; revision--) {
        int rc = newest_keyframe(s, &revision, &end, err);
        if (rc && rc != E_NOTFOUND && rc != E_CORRUPT) return rc;
        if (rc || end.index + 1 < bounds.first_index) break;
        *out_index = end.index;
        if (log_passes_through(s, &end)) return 0;
        has_later = true;
        if (!revision) break;
    }
    *out_index = bounds.first_index == 1 ? 0 : bounds.last_index;
    if (bounds.first_index == 1 || has_later) return 0;
    return error_set(err, E_CORRUPT,
                     "the log begins at entry %" PRIu64
                     ", but the snapshot with the state before it is missing",
                     bounds.first_index);
}

int startable_read(struct store *s, uint64_t first, uint64_t *out_index, struct error *err)
{
    struct store_cursor *c;
    struct record r;
    uint64_t last = store_bounds(s).last_index, known = 0, index = first;
    if (!store_backfill_get(s, &known, NULL) && known && known < last) last = known;
    *out_index = first;
    if (first > last) return 0;
    int rc = store_cursor_open(s, first, &c, err);
    if (rc) return rc;
    store_cursor_use_large_batches(c);
    while (index <= last && !(rc = store_cursor_next(c, &r, err))) index++;
    store_cursor_close(c);
    *out_index = index;
    return rc == E_NOTFOUND ? error_set(err, E_CORRUPT, "log: entry %" PRIu64 " is missing", index)
                            : rc;
}

/* A single voter cannot be sure that it knows how long its log was, and has no leader that would tell it. */
bool startable_awaits_end(struct store *s, const struct repair_record *record, unsigned voters,
                          bool has_sources)
{
    if (!record->cut.is_open || !voters) return false;
    return store_bounds(s).last_index < repair_record_awaited(record, voters) ||
           (voters == 1 && has_sources);
}

static int last_readable(struct store *s, uint64_t at_most, uint64_t *out, struct error *err)
{
    struct log_run run = {0};
    const uint64_t first = store_bounds(s).first_index;
    int rc = store_read_backward(s, (struct log_range){first, at_most}, 0, &run, err);
    *out = run.count ? run.links[run.count - 1].record.index : 0;
    log_run_free(&run);
    return rc;
}

/* A log without a readable entry starts over. Its keyframes stay, and the leader's entries will lead up to them. */
static int empty_log(struct store *s, struct error *err)
{
    static const struct digest origin;
    struct log_position floor;
    const struct log_bounds bounds = store_bounds(s);
    const struct log_position end = {bounds.last_term, bounds.last_index};
    int rc = store_floor_get(s, &floor, err);
    if (!rc && log_position_is_before(floor, end)) rc = store_floor_set(s, end, err);
    if (!rc) rc = store_reset(s, 0, 0, &origin, err);
    return rc ? rc : store_end_at(s, 0, err);
}

/* The history index would keep the values of the entries that are cut off, and pass for that of their successors. It
 * goes first in case of a crash, and again afterwards because it may be written during the cut. */
int startable_cut(struct store *s, uint64_t last, struct error *err)
{
    uint64_t known = 0;
    int rc = last_readable(s, last, &last, err);
    if (rc) return rc;
    index_files_discard(store_dir(s));
    rc = last ? store_end_at(s, last, err) : empty_log(s, err);
    index_files_discard(store_dir(s));
    if (!rc) rc = store_holes_set(s, (struct log_range){last + 1, UINT64_MAX}, NULL, 0, false, err);
    if (!rc && !store_backfill_get(s, &known, NULL) && known >= last)
        rc = store_backfill_end(s, err);
    return rc;
}

uint64_t startable_last_change(struct store *s)
{
    uint64_t base = 0, index = 0;
    if (startable_find_base(s, &base, NULL)) base = 0;
    for (uint64_t end = store_bounds(s).last_index; !index && end > base;) {
        struct log_run run = {0};
        if (store_read_backward(s, (struct log_range){base + 1, end}, 0, &run, NULL)) run.count = 0;
        const struct record *r = run.count ? &run.links[run.count - 1].record : NULL;
        if (r && r->first_revision) index = r->index;
        end = r ? r->index - 1 : base;
        log_run_free(&run);
    }
    return index ? index : base;
}

int startable_give_up_end(struct store *s, uint64_t last, struct repair_record *record,
                          struct error *err)
{
    const uint64_t end = store_bounds(s).last_index;
    struct cut_end *cut = &record->cut;
    loss_name_damaged(s, (struct log_range){last + 1, end}, cut->objects);
    cut->is_open = 1;
    if (cut->committed < end) cut->committed = end;
    if (cut->stored < end) cut->stored = end;
    int rc = repair_record_save(s, record, err);
    return rc ? rc : startable_cut(s, last, err);
}

static int raise_term(struct store *s, uint64_t term, struct error *err)
{
    uint64_t stored, vote;
    store_hard_state_get(s, &stored, &vote);
    return stored < term ? store_hard_state_set(s, term, 0, err) : 0;
}

/* Finds the last entry before the keyframe that cannot be from an abandoned term. The file `committed` is not synced
 * and may be damaged, so it is not believed if it would cost many entries. */
static int last_trusted(struct store *s, const struct record_base *keyframe, uint64_t *out,
                        struct error *err)
{
    const uint64_t committed = store_committed_get(s);
    uint64_t term = 0, base = 0;
    int rc = last_readable(s, keyframe->index - 1, out, err);
    if (rc || *out <= committed || !committed || *out - committed > REPAIR_LOSS_MAX) return rc;
    if (!store_term_at(s, *out, &term, NULL) && term == keyframe->term) return 0;
    if (startable_find_base(s, &base, NULL) || base < committed) base = committed;
    if (base < *out) *out = base;
    return 0;
}

/* The entries before the keyframe will count as committed, so those that may be from an abandoned term are cut
 * first. */
int startable_join(struct store *s, const struct record_base *keyframe, struct error *err)
{
    uint64_t last;
    int rc = raise_term(s, keyframe->term, err);
    if (rc || (!store_end_is_damaged(s, NULL) && log_passes_through(s, keyframe))) {
        if (!rc && store_committed_get(s) < keyframe->index)
            store_committed_set(s, keyframe->index);
        return rc;
    }
    rc = last_trusted(s, keyframe, &last, err);
    if (!rc) rc = startable_cut(s, last, err);
    if (!rc) rc = store_continue_after(s, keyframe, err);
    return rc ? rc : store_backfill_end(s, err);
}

int startable_append(struct store *s, const struct record *records, size_t count, struct error *err)
{
    enum { BATCH = 16 << 20 };
    int rc = raise_term(s, records[count - 1].term, err);
    for (size_t i = 0, n; !rc && i < count; i += n) {
        size_t bytes = 0;
        for (n = 0; i + n < count && bytes < BATCH; n++) bytes += record_size(&records[i + n]);
        rc = store_append(s, records + i, n, err);
    }
    if (!rc) store_committed_set(s, records[count - 1].index);
    return rc;
}

/* Only a log that was cut can end before its last erasure. */
int startable_finish(struct store *s, struct error *err)
{
    struct log_position floor;
    const uint64_t erased = store_erased_get(s);
    int rc = store_floor_get(s, &floor, err);
    if (rc || !floor.term || !erased ||
        erased <= loss_revision_before(s, store_bounds(s).last_index + 1))
        return rc;
    return store_erased_set(s, 0, err);
}

int repair_check_start(struct store *s, unsigned voters, bool has_sources, struct error *err)
{
    struct repair_record record;
    uint64_t index;
    repair_record_load(s, &record);
    if (startable_awaits_end(s, &record, voters, has_sources))
        return error_set(err, E_CORRUPT, "the end of the log was damaged");
    int rc = startable_find_base(s, &index, err);
    if (!rc) rc = startable_read(s, index + 1, &index, err);
    return rc ? rc : startable_finish(s, err);
}

/* The cut writes the newest segment again without its damaged bytes, which may be the only hint at what was lost. */
static void note_damaged_objects(struct store *s, uint64_t last)
{
    struct segment_state newest;
    if (!last || store_examine(s, last, &newest, NULL)) return;
    while (newest.hole_count && newest.holes[newest.hole_count - 1].last >= last)
        newest.hole_count--;
    loss_keep_names(s, newest.holes, newest.hole_count);
    mem_free(newest.holes);
}

/* The record is saved before the cut, after which nothing else shows how long the log was. */
int repair_close_end(struct store *s, struct error *err)
{
    struct repair_record record;
    struct record_base keyframe = {0};
    uint64_t expected, last, revision = UINT64_MAX;
    if (!store_end_is_damaged(s, &expected)) return 0;
    int rc = last_readable(s, store_bounds(s).last_index, &last, err);
    if (rc) return rc;
    repair_record_load(s, &record);
    struct cut_end *cut = &record.cut;
    if (!cut->is_open) {
        *cut = (struct cut_end){.is_open = 1};
        loss_name_damaged(s, (struct log_range){last + 1, expected}, cut->objects);
    }
    if (cut->committed < store_committed_get(s)) cut->committed = store_committed_get(s);
    /* A log that has lost all its files has had at least one entry from a leader. */
    if (!last && cut->committed < 2) cut->committed = 2;
    if (cut->stored < expected) cut->stored = expected;
    if (cut->stored < cut->committed) cut->stored = cut->committed;
    if ((rc = repair_record_save(s, &record, err))) return rc;
    trace_warn("repair", "the end of the log is damaged; its last readable entry is %" PRIu64,
               last);
    note_damaged_objects(s, last);
    if (!newest_keyframe(s, &revision, &keyframe, NULL) && keyframe.index > last)
        return startable_join(s, &keyframe, err);
    return startable_cut(s, last, err);
}
