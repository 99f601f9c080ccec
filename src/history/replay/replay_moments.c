/* Resolves a timestamp, or a point in time that a user entered, to a revision. */
#include "history/replay/replay.h"

#include "base/real_host.h"
#include "history/replay/kept_past.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/time_zone.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"

/* Returns the revision to use for a time after `revision`, whose entry the cursor has just read. If lost changes follow
 * it, their times are unknown, so this returns one of them, and a replay to it reports the loss. */
static uint64_t revision_in_loss(struct store *s, struct store_cursor *cursor, uint64_t revision)
{
    struct record r;
    int rc;
    while (!(rc = store_cursor_next(cursor, &r, NULL)) && !r.first_revision) continue;
    if (rc != E_CORRUPT || !store_cursor_loss(cursor).last) return revision;
    store_cursor_pass_losses(cursor);
    while (!(rc = store_cursor_next(cursor, &r, NULL)) && !r.first_revision) continue;
    if (!rc) return r.first_revision > revision + 1 ? revision + 1 : revision;
    const uint64_t newest = keyframe_find_before(s, UINT64_MAX).revision;
    return rc == E_NOTFOUND && newest > revision ? newest : revision;
}

int replay_revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err)
{
    uint64_t index;
    int rc = store_find_time(s, time_ms, &index, err);
    if (rc) return rc;
    struct store_cursor *cursor;
    rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc;
    struct record record;
    struct entry_head head;
    rc = store_cursor_next(cursor, &record, err);
    if (!rc) rc = entry_peek(record.payload, &head, err);
    if (!rc) *out_revision = head.first_revision + head.event_count - 1;
    if (!rc && time_ms > record.time_ms && index < store_lost_until(s))
        *out_revision = revision_in_loss(s, cursor, *out_revision);
    store_cursor_close(cursor);
    return rc;
}

/* A time may be this far in the future, because the clocks of clients and masters differ slightly. */
enum { AHEAD_MS = 5000 };

static int parse_moment(const char *text, enum moment_side side, int64_t now_ms, struct moment *out,
                        struct error *err)
{
    char name[MOMENT_ZONE];
    struct str rest = str_of(text);
    struct time_zone *zone = NULL;
    if (!moment_cut_zone(&rest, name))
        return error_set(err, E_INVALID, "'%.80s' names no time zone", text);
    int rc = *name ? time_zone_load(str_of(name), &zone, err) : 0;
    if (rc) return error_wrap(err, E_INVALID, "'%.80s' is not a point in time", text);
    rc = moment_parse(rest, zone, now_ms, out, err);
    time_zone_free(zone);
    if (!rc && side == MOMENT_END && !out->is_revision && out->first_ms > now_ms + AHEAD_MS)
        return error_set(err, E_INVALID, "'%.80s' is in the future", text);
    return rc;
}

/* For a time before the first retained entry, this falls back to what is known about the dropped history. */
static int revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err)
{
    int rc = replay_revision_at(s, time_ms, out_revision, err);
    return rc == E_NOTFOUND ? kept_past_revision_at(s, time_ms, out_revision, err) : rc;
}

int replay_find_moment(struct store *s, const char *text, enum moment_side side, int64_t now_ms,
                       uint64_t *out_revision, int64_t *out_time_ms, struct error *err)
{
    struct moment m;
    int rc = parse_moment(text, side, now_ms, &m, err);
    if (rc) return rc;
    if (out_time_ms) *out_time_ms = m.is_revision ? 0 : m.first_ms;
    if (m.is_revision) {
        *out_revision = m.revision;
        return 0;
    }
    /* The leader's clock, which dates the entries, may be ahead of this master's. */
    if (strcmp(text, "now") == 0) m.last_ms = INT64_MAX;
    if (side == MOMENT_END) return revision_at(s, m.last_ms, out_revision, err);
    uint64_t before = 0;
    rc = revision_at(s, m.first_ms - 1, &before, err);
    *out_revision = before + 1;
    return rc == E_NOTFOUND ? 0 : rc;
}

int replay_moment(struct store *s, const char *text, enum moment_side side, uint64_t *out_revision,
                  struct error *err)
{
    struct host host = real_host();
    return replay_find_moment(s, text, side, host.wall_ms(&host), out_revision, NULL, err);
}
