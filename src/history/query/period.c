#include "history/query/period.h"

#include "history/replay/caller_finder.h"
#include "history/replay/kept_past.h"
#include "history/replay/replay.h"

#include <inttypes.h>

static int64_t period_entry_time(struct store *s, uint64_t revision, int64_t otherwise)
{
    struct store_cursor *cursor;
    struct record record = {0};
    uint64_t index;
    if (store_find_revision(s, revision, &index, NULL) ||
        store_cursor_open(s, index, &cursor, NULL))
        return otherwise;
    int rc = store_cursor_next(cursor, &record, NULL);
    store_cursor_close(cursor);
    return rc ? otherwise : record.time_ms;
}

static int64_t period_time_of(const struct period *p, uint64_t revision)
{
    return revision > p->log.last_revision
               ? p->log.last_ms
               : period_entry_time(p->log.store, revision, p->log.last_ms);
}

int64_t period_moment_ms(struct store *s, const char *moment, int64_t now_ms, int64_t otherwise)
{
    uint64_t revision;
    int64_t time_ms;
    struct error ignored;
    if (!moment || !*moment ||
        replay_find_moment(s, moment, MOMENT_BEGIN, now_ms, &revision, &time_ms, &ignored))
        return otherwise;
    return time_ms ? time_ms : period_entry_time(s, revision, otherwise);
}

static int period_find_end(struct period *p, const char *until, int64_t now_ms, struct error *err)
{
    p->last = p->log.last_revision;
    p->until_ms = now_ms;
    if (!until) return 0;
    int rc =
        replay_find_moment(p->log.store, until, MOMENT_END, now_ms, &p->last, &p->until_ms, err);
    if (rc && rc != E_NOTFOUND) return rc;
    if (rc || p->last < p->log.base_revision) {
        rc = kept_past_set_error(p->log.store, err);
        return rc ? rc
                  : error_set(err, E_INVALID, "'%.80s' is before the cluster was created", until);
    }
    if (p->last > p->log.last_revision && !p->until_ms)
        return error_set(err, E_INVALID,
                         "revision %.80s is in the future: the last one is %" PRIu64, until,
                         p->log.last_revision);
    if (p->last > p->log.last_revision) p->last = p->log.last_revision;
    int64_t last_ms = period_time_of(p, p->last);
    if (p->until_ms < last_ms) p->until_ms = last_ms;
    return 0;
}

static int period_find_begin(struct period *p, const char *since, int64_t now_ms, struct error *err)
{
    uint64_t first = 0;
    p->before = p->last;
    p->from_ms = p->until_ms;
    if (!since) return 0;
    int rc =
        replay_find_moment(p->log.store, since, MOMENT_BEGIN, now_ms, &first, &p->from_ms, err);
    if (rc) return rc;
    if (p->from_ms ? p->from_ms > p->until_ms : first > p->last + 1)
        return error_set(err, E_INVALID, "the beginning, '%.80s', is after the end", since);
    p->before = first > p->last ? p->last : first ? first - 1 : 0;
    p->cut = p->before < p->log.base_revision;
    if (p->cut) p->before = p->log.base_revision;
    if (!p->from_ms || p->cut || !p->before) p->from_ms = period_time_of(p, p->before + 1);
    return 0;
}

int period_find(struct period *p, struct store *s, const char *since, const char *until,
                int64_t now_ms, const atomic_bool *left, struct error *err)
{
    *p = (struct period){.log = {.store = s, .left = left}};
    int rc = past_log_refresh(&p->log, err);
    /* period_read finds the damage again if it is within the period. */
    buf_free(&p->log.left_out);
    if (rc == E_NOTFOUND && p->log.base_revision) {
        /* There is a base keyframe, but no event after it. */
        p->log.last_revision = p->log.base_revision;
        p->log.last_ms = now_ms;
        rc = 0;
    }
    if (!rc) rc = period_find_end(p, until, now_ms, err);
    return rc ? rc : period_find_begin(p, since, now_ms, err);
}

static int period_refuse_loss(const struct period *p, uint64_t lost, struct error *err)
{
    struct keyframe *k;
    if (keyframe_find_from(p->log.store, lost, &k, NULL))
        return error_set(err, E_GONE,
                         "no copy is left of log entry %" PRIu64 ", so the states after "
                         "it are unknown until the next snapshot; try again in a minute",
                         lost);
    error_set(err, E_GONE,
              "no copy is left of log entry %" PRIu64 ", so the states after it are unknown up to "
              "revision %" PRIu64
              "; choose a period that ends before the loss or begins after that revision",
              lost, keyframe_meta(k)->revision);
    keyframe_close(k);
    return E_GONE;
}

int period_state(const struct period *p, struct world **out, struct error *err)
{
    return period_state_across_loss(p, out, NULL, err);
}

int period_state_across_loss(const struct period *p, struct world **out, bool *is_doubtful,
                             struct error *err)
{
    struct replay *r;
    int rc = replay_open_for(&r, p->log.store, p->before, p->log.left, err);
    if (rc) return rc;
    replay_trust(r, p->log.last_index);
    replay_accept_loss(r);
    rc = replay_to(r, p->before, err);
    const uint64_t lost = replay_lost(r).last;
    if (!rc && lost && !is_doubtful) rc = period_refuse_loss(p, lost, err);
    if (is_doubtful) *is_doubtful = lost != 0;
    if (rc)
        replay_close(r);
    else
        *out = replay_finish(r);
    return rc;
}

struct period_reader {
    const atomic_bool *left;
    struct caller_finder callers;
    entry_wants_fn *wants;
    entry_event_fn *fn;
    void *ctx;
};

static bool period_has_left(const struct period_reader *r)
{
    return r->left && atomic_load_explicit(r->left, memory_order_relaxed);
}

/* Accepts any event once the client has disconnected, because only period_event can abort the read. */
static bool period_wants(void *ctx, const struct txn *txn, uint64_t revision,
                         const struct event *head)
{
    struct period_reader *r = ctx;
    return period_has_left(r) || r->wants(r->ctx, txn, revision, head);
}

static int period_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct period_reader *r = ctx;
    struct txn whole = *txn;
    if (period_has_left(r)) return E_CLOSED;
    whole.caller.doc = caller_find(&r->callers, txn);
    return r->fn(r->ctx, head, &whole, revision, e);
}

int period_read(const struct period *p, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                struct error *err)
{
    struct past_log log = p->log;
    struct period_reader r = {log.left, {.store = log.store}, wants, fn, ctx};
    int rc = past_log_read(&log, p->before + 1, p->last, period_wants, period_event, &r, err);
    if (!rc && log.left_out.len && log.damaged_count == p->log.damaged_count)
        rc = period_refuse_loss(p, store_lost_until(log.store), err);
    if (!rc && log.left_out.len)
        rc = error_set(
            err, E_CORRUPT,
            "the log is damaged in that period: %.*s; use another server, if there is one",
            (int)strcspn(log.left_out.data, "\n"), log.left_out.data);
    caller_finder_clear(&r.callers);
    attributions_clear(&log.attributions);
    log_documents_clear(&log.documents);
    buf_free(&log.left_out);
    return rc;
}
