/* Repairs one segment. Only its unreadable entries are copied, and the others come from the damaged file. */
#include "history/repair/loss.h"
#include "history/repair/repair_internal.h"

#include "base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum { COMPARE_RETRY_MS = 30 * 1000 };

static void report_segment(struct repair *r, uint64_t first)
{
    char name[64];
    size_t count;
    mem_free(entries_links(&r->entries, &count));
    snprintf(name, sizeof name, "log/%020" PRIu64 ".mdb", first);
    task_report(r, name, count, r->entries.sources);
}

/* A master that lags behind in dropping history needs only the others' base keyframe, and not the entries before it. */
static bool sources_have_dropped(struct repair *r)
{
    for (unsigned i = 0; i < r->at.source_count; i++) {
        const struct copy_status *s = &r->sources[i].status;
        if (!r->sources[i].has_answered || !s->is_whole || s->base_index < r->entries.lost[0].first)
            continue;
        r->beginning = *s;
        r->lowest_first = s->base_index + 1;
        return true;
    }
    return false;
}

static enum repair_step segment_lose(struct repair *r)
{
    buf_auto struct buf text = BUF_INIT;
    bool is_compared = loss_investigate(r->store, r->entries.lost, r->entries.lost_count);
    loss_put_summary(r->store, r->entries.lost, r->entries.lost_count, &text);
    enum repair_step step = task_lose(r, text.data);
    if (is_compared) return step;
    r->note.retry_ms = r->at.now_ms + COMPARE_RETRY_MS;
    store_update_damage(r->store, &r->note);
    return step;
}

/* The damaged bytes stay until their entries are repaired or given up, because they may be all that is left of them. */
static int segment_store(struct repair *r, struct log_range scope, bool is_final, struct error *err)
{
    const struct entry_fetch *f = &r->entries;
    bool rewrites = f->run_count || (r->segment.is_file_damaged && (!f->lost_count || is_final));
    if (rewrites) loss_keep_names(r->store, f->lost, f->lost_count);
    int rc = rewrites ? entries_patch(r, scope, r->segment.generation, err) : 0;
    if (!rc && rewrites && (f->run_count || !f->lost_count)) report_segment(r, scope.first);
    r->outcome.has_changed_files |= rewrites;
    for (size_t i = 0; !rc && is_final && i < f->lost_count; i++)
        rc = loss_discard_texts(r->store, f->lost[i], err);
    return rc ? rc : store_holes_set(r->store, scope, f->lost, f->lost_count, is_final, err);
}

static bool all_were_given_up(const struct repair *r)
{
    struct log_holes known;
    size_t found = 0;
    store_holes_get(r->store, &known);
    for (const struct log_range *lost = r->entries.lost; found < r->entries.lost_count;
         lost++, found++)
        if (!log_holes_has_final(&known, *lost)) return false;
    return true;
}

static enum repair_step segment_write(struct repair *r)
{
    assert(r->is_locked); /* A patch must not overlap with an erasure, a drop or compression. */
    const struct entry_fetch *f = &r->entries;
    struct log_range scope = r->segment.scope;
    struct error why = {0};
    if (f->is_split) scope.first = f->wanted[f->wanted_count - 1].last + 1;
    if (f->lost_count && r->segment.has_read_errors) {
        error_set(&r->unsure, E_IO, "the disk fails to read entries of which no copy was found");
        return task_fail(r, &r->unsure);
    }
    /* The leader replaces entries that were never committed. */
    if (f->lost_count && f->lost[0].first > store_committed_get(r->store) && !r->unsure.code)
        error_set(&why, E_BUSY, "the entries are not known to be committed");
    if (store_erased_get(r->store) != r->erased)
        return repair_then(r, REPAIR_CONTINUE, segment_repair);
    bool was_dropped = f->lost_count && !r->at.is_stopped && sources_have_dropped(r);
    bool is_final = !why.code && !was_dropped && (!r->unsure.code || all_were_given_up(r));
    if (!is_final && r->note.is_lost) r->note.why = r->segment.why;
    r->note.is_lost &= is_final;
    if (segment_store(r, scope, is_final, &why)) {
        r->unsure = why;
        return task_fail(r, &why);
    }
    if (f->is_split) return repair_then(r, REPAIR_CONTINUE, segment_repair);
    if (!f->lost_count) return task_succeed(r);
    if (was_dropped) return beginning_adopt(r);
    if (is_final && !r->at.is_stopped) return segment_lose(r);
    if (is_final) {
        r->failures = 0; /* The running master looks again at once, and then reports the loss. */
        error_set(&why, E_CORRUPT, "no copy was found at the start");
    }
    return task_fail(r, r->unsure.code ? &r->unsure : &why);
}

static enum repair_step segment_fetched(struct repair *r)
{
    return repair_then(r, REPAIR_LOCK, segment_write);
}

static enum repair_step segment_fetch(struct repair *r, repair_fn *then)
{
    struct entry_fetch *f = &r->entries;
    f->lowest = r->segment.scope.first;
    f->then = then;
    return entries_fetch(r);
}

/* After a split, a note names an entry in the middle of a segment. */
static void move_note_to_segment(struct repair *r)
{
    if (r->note.number == r->segment.scope.first) return;
    store_clear_damage(r->store, DAMAGE_SEGMENT, r->note.number);
    r->note.number = r->segment.scope.first;
}

enum repair_step segment_repair(struct repair *r)
{
    struct error why = {0};
    task_reset(r);
    int rc = store_examine(r->store, r->note.number, &r->segment, &why);
    if (rc == E_BUSY && !r->has_rolled) return repair_then(r, REPAIR_ROLL, segment_repair);
    if (rc == E_BUSY && r->roll_failure.code) why = r->roll_failure;
    /* The newest segment is empty after a roll, and repair_roll has checked it. */
    if (rc == E_GONE || (rc == E_BUSY && !r->roll_failure.code)) return task_succeed(r);
    if (rc) r->unsure = why;
    if (rc) return task_fail(r, &why);
    move_note_to_segment(r);
    if (!r->segment.why.code) {
        rc = store_holes_set(r->store, r->segment.scope, NULL, 0, false, &why);
        return rc ? task_fail(r, &why) : task_succeed(r);
    }
    task_confirm(r, &r->segment.why);
    for (size_t i = 0; i < r->segment.hole_count; i++)
        entries_want(&r->entries, r->segment.holes[i]);
    const uint64_t last = r->segment.file_last;
    r->entries.split_from = (last > r->segment.scope.first ? last : r->segment.scope.first) + 1;
    return segment_fetch(r, segment_fetched);
}

/* --- An erasure that has lost the base of a delta --- */

/* This master cannot drop those entries by itself, because that needs a replay of their deltas. Its log has no gap, so
 * the doubt keeps a failed transfer from being reported as lost history. */
static enum repair_step erasure_adopt_base(struct repair *r)
{
    error_set(&r->unsure, E_BUSY,
              "the snapshot from which the other masters' logs start has not been copied yet");
    return beginning_adopt(r);
}

static enum repair_step erasure_write(struct repair *r)
{
    assert(r->is_locked);
    struct error why = {0};
    if (r->entries.lost_count) return sources_have_dropped(r) ? erasure_adopt_base(r) : REPAIR_DONE;
    if (entries_patch(r, r->segment.scope, r->segment.generation, &why)) return REPAIR_DONE;
    report_segment(r, r->segment.scope.first);
    r->has_rolled = false;
    return repair_then(r, REPAIR_CONTINUE, erasure_repair);
}

static enum repair_step erasure_fetched(struct repair *r)
{
    return repair_then(r, REPAIR_LOCK, erasure_write);
}

/* If the copy of a damaged entry was already erased, this master cannot compute the erased form of the deltas that
 * build on it. It copies those too, newest first like the erasure itself. The erasure's own job reports a failure. */
enum repair_step erasure_repair(struct repair *r)
{
    struct log_range pending;
    task_reset(r);
    r->note = (struct store_damage){.place = DAMAGE_BEGINNING};
    if (erased_copies_find_pending(r, &pending, NULL)) return REPAIR_DONE;
    int rc = store_examine(r->store, pending.last, &r->segment, NULL);
    if (rc == E_BUSY && !r->has_rolled) return repair_then(r, REPAIR_ROLL, erasure_repair);
    if (rc || r->segment.why.code) return REPAIR_DONE;
    if (pending.first < r->segment.scope.first) pending.first = r->segment.scope.first;
    entries_want(&r->entries, pending);
    r->entries.min_erased = r->at.last_erasure;
    return segment_fetch(r, erasure_fetched);
}
