#include "history/retention/drop.h"

#include "base/expensive.h"
#include "base/trace.h"
#include "history/erasure/carry_out.h"
#include "history/replay/kept_past.h"
#include "history/retention/base_keyframe.h"
#include "store/room.h"

#include <inttypes.h>

/* Finds the first entry with events after `revision`. The entries without events before it are dropped too, so that no
 * keyframe at this revision can have a later index than the base. */
static int find_first_kept(struct store *s, uint64_t revision, uint64_t *out, struct error *err)
{
    struct store_cursor *c;
    struct record r = {0};
    int rc = store_find_revision(s, revision + 1, out, err);
    if (!rc) rc = store_cursor_open(s, *out, &c, err);
    if (rc) return rc;
    while (!(rc = store_cursor_next(c, &r, err)) && r.first_revision <= revision) continue;
    store_cursor_close(c);
    *out = r.index;
    return rc;
}

static int make_base(struct store *s, const struct past_drop *drop, uint64_t last,
                     struct error *err)
{
    struct kept_past base;
    int rc = kept_past_open_at(&base, s, drop->revision, err);
    bool written = !rc && base.drop.decided;
    kept_past_close(&base);
    if (written || (rc && rc != E_NOTFOUND && rc != E_CORRUPT)) return rc;
    return base_keyframe_write(s, drop, last, err);
}

/* Returns DROP_BASE_LOST if the log starts before its oldest keyframe, unless a drop wrote that keyframe. Only an
 * unfinished drop legitimately leaves such a log. */
static int check_base(struct store *s, uint64_t revision, uint64_t index, struct error *err)
{
    struct kept_past base;
    uint64_t first = store_bounds(s).first_index;
    if (!revision || index < first) return 0;
    int rc = kept_past_open_at(&base, s, revision, err);
    kept_past_close(&base);
    if (rc || base.drop.decided) return rc;
    return error_set(err, DROP_BASE_LOST,
                     "the snapshot before entry %" PRIu64
                     " is missing, and with it the history up to revision %" PRIu64
                     " that other masters keep",
                     first, revision);
}

static int drop_steps(struct store *s, const struct past_drop *drop, const uint64_t *erasures,
                      size_t count, struct error *err)
{
    struct keyframe_place base = {0};
    uint64_t first = 0;
    int rc = keyframe_find_base(s, &base, err);
    if (rc && rc != E_NOTFOUND) return rc;
    if (base.revision >= drop->revision) {
        rc = check_base(s, base.revision, base.index, err);
        return rc ? rc : store_drop_before(s, base.index + 1, err);
    }
    rc = find_first_kept(s, drop->revision, &first, err);
    /* The new base lies beyond the old one, because its revision is later. */
    assert_expensive(rc || first > base.index + 1);
    if (!rc) rc = make_base(s, drop, first - 1, err);
    /* The erasures are applied to the new base, because their records may be dropped now, or they were planned on a
     * master that had already dropped these entries. Those that are still to be carried out must wait, because deltas
     * in the log need the base until then. Older keyframes stay usable likewise, in case the drop is interrupted. */
    uint64_t erased = store_erased_get(s);
    while (count && erasures[count - 1] > erased && erasures[count - 1] > drop->revision) count--;
    if (!rc) rc = erasures_carry_out_in_keyframes(s, drop->revision, erasures, count, err);
    if (!rc) rc = keyframe_drop_before(s, drop->revision, err);
    if (!rc) rc = store_drop_before(s, first, err);
    if (!rc)
        trace_info("past", "dropped up to revision %" PRIu64 " (--keep-past %s)", drop->revision,
                   drop->policy);
    return rc;
}

int drop_apply(struct store *s, const struct past_drop *drop, const uint64_t *erasures,
               size_t count, struct error *err)
{
    store_lend_reserve(s, !store_usage(s).low);
    int rc = drop_steps(s, drop, erasures, count, err);
    store_lend_reserve(s, false);
    return rc;
}

/* --- checking --- */

struct decision_search {
    const struct kept_past *base;
    bool found;
};

static bool is_decision(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)txn;
    return e->type == EVENT_PAST_DROPPED &&
           revision == ((struct decision_search *)ctx)->base->drop.decided;
}

static int compare_decision(void *ctx, const struct entry_head *head, const struct txn *txn,
                            uint64_t revision, const struct event *e)
{
    struct decision_search *s = ctx;
    struct past_drop d;
    (void)head, (void)txn, (void)revision;
    s->found = past_drop_read(doc_root(e->body), &d) && d.revision == s->base->revision &&
               d.time_ms == s->base->time_ms &&
               digest_equal(&d.state, &keyframe_meta(s->base->keyframe)->state);
    return 0;
}

/* Checks the base keyframe against the decision in the log. The decision may be absent on a master that has just
 * received its base from the leader, because its log ends earlier. */
static int check_decision(struct store *s, const struct kept_past *base, struct error *err)
{
    struct decision_search search = {base, false};
    struct store_cursor *c;
    struct record r;
    struct entry_head head;
    uint64_t index, decided = base->drop.decided;
    int rc = store_find_revision(s, decided, &index, err);
    if (!rc) rc = store_cursor_open(s, index, &c, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    rc = store_cursor_next(c, &r, err);
    if (!rc) rc = entry_peek(r.payload, &head, err);
    if (!rc) rc = entry_find(r.payload, is_decision, compare_decision, &search, err);
    store_cursor_close(c);
    if (rc || search.found || head.first_revision + head.event_count <= decided) return rc;
    return error_set(err, E_CORRUPT,
                     "the log begins after revision %" PRIu64
                     ", but has no record that the history before it was dropped",
                     base->revision);
}

static int check_kept_changes(struct kept_past *base, struct error *err)
{
    struct kept_change c;
    int rc;
    while (!(rc = kept_past_next(base, &c, err))) continue;
    return rc == E_NOTFOUND ? 0 : rc;
}

int drop_check(struct store *s, store_report_fn *report, void *ctx, struct error *err)
{
    struct kept_past base;
    buf_auto struct buf line = BUF_INIT;
    int rc = kept_past_open(&base, s, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    kept_past_put_sentence(&base, &line);
    report(ctx, false, line.data);
    rc = base.drop.decided ? check_decision(s, &base, err)
                           : check_base(s, base.revision, base.index, err);
    if (!rc) rc = check_kept_changes(&base, err);
    kept_past_close(&base);
    return rc;
}
