#include "history/replay/catch_up.h"

#include "base/trace.h"
#include "history/replay/replay.h"

#include <inttypes.h>

/* Each event that need not be folded individually saves about the time that it takes to write this many keyframe
 * records. */
enum { RECORDS_AN_EVENT = 2 };

/* Returns the first revision of the last entry with events at or before `index`, or 0 if it is unknown. */
static uint64_t revision_near(struct store *s, uint64_t index)
{
    /* The most entries to search backward. Each leader change adds one entry without events. */
    enum { LOOKS = 100 };
    struct record r = {0};
    for (int i = 0; i < LOOKS && index && !r.first_revision; i++, index--) {
        struct store_cursor *c;
        if (store_cursor_open(s, index, &c, NULL)) return 0;
        int rc = store_cursor_next(c, &r, NULL);
        store_cursor_close(c);
        if (rc) return 0;
    }
    return r.first_revision;
}

static int save(struct store *s, struct world *w, const struct keyframe_masters *masters,
                uint64_t index, struct error *err)
{
    struct keyframe_meta meta = {
        .revision = w->revision, .index = index, .time_ms = w->time_ms, .state = w->digest};
    int rc = keyframe_masters_describe(masters, s, &meta, err);
    return rc ? rc : replay_write_keyframe(w, s, &meta, err);
}

static int fold_and_save(struct store *s, struct keyframe_masters *masters, uint64_t committed,
                         struct world **out, struct error *err)
{
    struct replay *r;
    int rc = replay_open(&r, s, masters->revision, err);
    if (rc) return rc;
    replay_follow_masters(r, masters);
    rc = replay_to_end(r, err);
    if (!rc) rc = save(s, replay_world(r), masters, committed, err);
    if (rc) {
        replay_close(r);
        return rc;
    }
    *out = replay_finish(r);
    (*out)->index = committed; /* The last entries may have no events. */
    trace_info("keyframe",
               "wrote the snapshot of revision %" PRIu64
               " at startup, by replaying the log after revision %" PRIu64,
               (*out)->revision, masters->revision);
    return 0;
}

int keyframe_catch_up(struct store *s, uint64_t events, struct world **out, struct error *err)
{
    struct keyframe_masters masters;
    *out = NULL;
    uint64_t committed = store_committed_get(s), last = revision_near(s, committed);
    if (last < events) return 0;
    int rc = keyframe_masters_begin(&masters, s, UINT64_MAX, err);
    if (!rc && last >= masters.revision + events + masters.records / RECORDS_AN_EVENT)
        rc = fold_and_save(s, &masters, committed, out, err);
    keyframe_masters_free(&masters);
    return rc;
}
