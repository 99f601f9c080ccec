/* A log that has lost its end looks like a shorter one, and a master that voted with it could elect a leader that lacks
 * acknowledged entries. The floor is therefore stored before anything makes such a log readable again. */
#include "store/lifecycle/damaged_end.h"

#include "base/expensive.h"
#include "store/integrity/check.h"
#include "store/marks.h"
#include "store/state/state_internal.h"

#include <assert.h>
#include <inttypes.h>

bool store_end_is_damaged(const struct store *s, uint64_t *expected)
{
    if (expected) *expected = s->expected_last;
    return s->end_is_damaged;
}

static int floor_raise(struct store *s, struct log_position position, struct error *err)
{
    struct log_position floor;
    int rc = store_floor_get(s, &floor, err);
    if (rc || s->read_only || !log_position_is_before(floor, position)) return rc;
    return store_floor_set(s, position, err);
}

/* The files of a newer version may look damaged, and without an identity the directory has never been used. */
static int check_may_repair(struct store *s, const struct error *why, struct error *err)
{
    struct store_identity identity;
    int rc = identity_read(s->dir, &identity, err);
    return rc == E_NOTFOUND ? error_set(err, E_CORRUPT, "%s", why->text) : rc;
}

int damaged_end_restart_log(struct store *s, struct error *err)
{
    static const struct record_base origin;
    struct error why = {0};
    error_set(&why, E_CORRUPT, "log/ has no segments, but the directory has been in use");
    int rc = check_may_repair(s, &why, err);
    if (!rc) rc = hard_state_open(s, err);
    if (!rc) rc = floor_raise(s, (struct log_position){s->hard_state.term, UINT64_MAX}, err);
    if (!rc) rc = files_make_dir(s->log_dir, err);
    if (!rc) rc = segment_create(s, &origin, ".mdb", err);
    if (!rc) store_note_damage(s, DAMAGE_SEGMENT, 1, &why);
    s->expected_last = 1;
    return rc;
}

/* Returns E_CORRUPT if entries at the end are unreadable or may be missing. Sets *last to the last entry that the log
 * had if that is certain, and otherwise to UINT64_MAX. */
static int find_end(struct store *s, bool is_suspect, uint64_t *last, struct error *err)
{
    struct segment *newest = s->segments[s->count - 1];
    struct reader r;
    *last = UINT64_MAX;
    int rc = is_suspect ? check_segment_file(newest, err) : 0;
    if (!rc) rc = reader_begin(s, UINT64_MAX, &r, err);
    if (rc) return rc;
    uint64_t end = r.last,
             expected = s->committed > s->expected_last ? s->committed : s->expected_last;
    /* Entries in an outdated write-ahead log must not hide that a newer segment was deleted. */
    const uint64_t segment_last = r.segment_last;
    reader_end(&r);
    if (s->noted_newest > segment_last && s->noted_newest > newest->first)
        return error_set(err, E_CORRUPT, "log/%020" PRIu64 ".mdb: the file was deleted",
                         s->noted_newest);
    if (expected > end)
        return error_set(err, E_CORRUPT,
                         "log: ends at entry %" PRIu64 ", but entry %" PRIu64 " was committed", end,
                         expected);
    *last = end;
    rc = check_wal(s, NULL, err);
    return rc ? rc : store_load_bounds(s, err);
}

static void expect_entry(struct store *s, uint64_t index)
{
    if (index > s->expected_last) s->expected_last = index;
}

/* Loads the bounds from the salvage of the newest segment. One of which nothing is left cannot say where it begins, so
 * the log then ends with the segment before it. */
static int load_salvaged_bounds(struct store *s, struct error *err)
{
    for (;;) {
        struct segment *newest = s->segments[s->count - 1];
        newest->is_damaged = true;
        expect_entry(s, newest->first - 1);
        int rc = store_load_bounds(s, err);
        if (rc != E_CORRUPT) return rc;
        if (s->count == 1) {
            s->segment_end = (struct record_base){.index = newest->first - 1};
            store_set_bounds(s, &s->segment_end);
            return 0;
        }
        if (s->read_only)
            segments_forget_newest(s);
        else if ((rc = segment_unlink(s, newest, err)))
            return rc;
    }
}

int damaged_end_load(struct store *s, bool is_suspect, struct error *err)
{
    struct error why = {0};
    uint64_t last;
    int rc = find_end(s, is_suspect, &last, &why);
    if (rc != E_CORRUPT) return rc ? error_set(err, rc, "%s", why.text) : 0;
    rc = check_may_repair(s, &why, err);
    if (!rc) rc = floor_raise(s, (struct log_position){s->hard_state.term, last}, err);
    if (rc) return rc;
    store_mark(STORE_MARK_end_damaged);
    s->end_is_damaged = true;
    expect_entry(s, s->committed);
    if (last != UINT64_MAX) expect_entry(s, last);
    if (s->noted_newest) expect_entry(s, s->noted_newest - 1);
    rc = load_salvaged_bounds(s, err);
    store_note_damage(s, DAMAGE_SEGMENT, s->segments[s->count - 1]->first, &why);
    return rc;
}

int store_end_at(struct store *s, uint64_t last, struct error *err)
{
    const struct log_bounds bounds = store_bounds(s);
    int rc = log_settle(s, err);
    if (!rc && last < bounds.last_index)
        rc = floor_raise(s, (struct log_position){bounds.last_term, bounds.last_index}, err);
    if (!rc && last < store_committed_get(s)) store_committed_set(s, last);
    if (!rc) rc = log_truncate_damaged(s, last, err);
    assert(rc || !s->end_is_damaged);
    assert_expensive(rc || store_bounds(s).last_index <= last);
    if (!rc) s->expected_last = 0;
    return rc;
}

int store_continue_after(struct store *s, const struct record_base *keyframe, struct error *err)
{
    struct log_run run = {0};
    const struct log_range before = {1, keyframe->index - 1};
    int rc = log_settle(s, err);
    if (rc) return rc;
    /* The log's own entries from that index on belong to an older leader. */
    if (keyframe->index <= store_bounds(s).last_index) {
        rc = store_read_backward(s, before, 0, &run, err);
        uint64_t last = run.count ? run.links[run.count - 1].record.index : 0;
        log_run_free(&run);
        if (!rc && !last)
            return store_reset(s, keyframe->index, keyframe->term, &keyframe->chain, err);
        if (!rc) rc = store_end_at(s, last, err);
    }
    const struct log_patch patch = {.scope = {keyframe->index + 1, keyframe->index},
                                    .base_term = keyframe->term,
                                    .base_chain = &keyframe->chain,
                                    .generation = store_generation(s)};
    if (!rc) rc = store_patch(s, &patch, err);
    if (rc) return rc;
    log_note_damage(s, keyframe->index, NULL);
    store_committed_set(s, keyframe->index);
    s->end_is_damaged = false;
    s->expected_last = 0;
    return 0;
}
