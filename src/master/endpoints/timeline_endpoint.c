/* GET /logship/past/timeline reports how changes are distributed over time, for a time slider. The parameters are since
 * and until (RFC 3339; the whole log by default) and steps (at most 1,000; 100 by default). The parameter namespace
 * serves only to authorize the request (api/auth/history_access.h).
 *
 * The response contains the first and last change in the log, and the latest revision at the start of the period and at
 * the end of each step. The handler reads only a few entries per step, on libuv's thread pool, however long the log is.
 * Change counts reveal nothing about individual objects, so the client needs no permissions on objects. */
#include "master/endpoints/endpoints.h"

#include "base/mem.h"
#include "base/wipe.h"
#include "history/replay/moment_fields.h"
#include "history/replay/replay.h"
#include "proto/scalar/timefmt.h"
#include "store/repair.h"
#include "store/store.h"

#include <raft.h>
#include <uv.h>

enum { TIMELINE_STEPS = 100, TIMELINE_STEPS_MAX = 1000 };

struct timeline_point {
    uint64_t revision;
    int64_t time_ms;
};

struct timeline_request {
    uv_work_t work;
    const struct endpoints *edge;
    struct http_exchange *x; /* The HTTP exchange, or NULL once the client has disconnected. */
    int64_t since_ms, until_ms;
    uint64_t until_revision; /* If this is not 0, its time is the end. */
    bool ends_now;
    uint64_t steps;
    struct timeline_point first, last;
    uint64_t revisions[TIMELINE_STEPS_MAX + 1];
    int status;
    struct error err;
};

/* --- on the thread pool --- */

/* Finds the revision and time of the first command entry at or after this index. */
static int timeline_entry(struct store *s, uint64_t index, struct timeline_point *out,
                          struct error *err)
{
    struct store_cursor *cursor;
    struct record record = {0};
    int rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc;
    store_cursor_pass_losses(cursor);
    while ((rc = store_cursor_next(cursor, &record, err)) == 0 && record.type != RAFT_COMMAND) {
    }
    *out = (struct timeline_point){record.first_revision, record.time_ms};
    store_cursor_close(cursor);
    return rc;
}

static int timeline_end_at_revision(struct timeline_request *t)
{
    struct timeline_point end = t->first;
    uint64_t index = 0;
    int rc = 0;
    if (t->until_revision > t->first.revision)
        rc = store_find_revision(t->edge->store, t->until_revision, &index, &t->err);
    if (!rc && index) rc = timeline_entry(t->edge->store, index, &end, &t->err);
    t->until_ms = end.time_ms > t->since_ms ? end.time_ms : t->since_ms;
    return rc;
}

static int timeline_read(struct timeline_request *t)
{
    struct store *s = t->edge->store;
    uint64_t index;
    int rc = timeline_entry(s, store_bounds(s).first_index, &t->first, &t->err);
    if (!rc) rc = store_find_revision(s, UINT64_MAX, &index, &t->err);
    if (!rc) rc = timeline_entry(s, index, &t->last, &t->err);
    if (!rc) rc = replay_revision_at(s, INT64_MAX, &t->last.revision, &t->err);
    if (!rc && t->until_revision) rc = timeline_end_at_revision(t);
    if (rc) return rc;
    if (t->ends_now && t->until_ms < t->last.time_ms) t->until_ms = t->last.time_ms;
    if (!t->since_ms) t->since_ms = t->first.time_ms;
    uint64_t last = t->first.revision ? t->first.revision - 1 : 0;
    for (uint64_t i = 0; !rc && i <= t->steps; i++) {
        int64_t at = t->since_ms +
                     (int64_t)((double)(t->until_ms - t->since_ms) * (double)i / (double)t->steps);
        uint64_t revision = 0;
        rc = replay_revision_at(s, i ? at : at - 1, &revision, &t->err);
        if (rc == E_NOTFOUND) rc = 0; /* This time is before the start of the log. */
        /* Keep the revisions monotonic, because clocks may have been set back. */
        if (revision > last) last = revision;
        t->revisions[i] = last;
    }
    return rc;
}

static void timeline_work(uv_work_t *work)
{
    struct timeline_request *t = container_of(work, struct timeline_request, work);
    t->status = timeline_read(t);
    wipe_stack();
}

/* --- the response --- */

static void timeline_answer(struct timeline_request *t)
{
    buf_auto struct buf json = BUF_INIT;
    record_list_auto struct record_list revisions = {0};
    for (uint64_t i = 0; i <= t->steps; i++)
        record_list_add(&revisions, FIELD_UINT(NULL, t->revisions[i]));
    record_write_json(
        &json, RECORD(FIELD_TEXT("kind", "Timeline"),
                      FIELD_MAP("first", MOMENT_FIELDS(t->first.revision, t->first.time_ms)),
                      FIELD_MAP("last", MOMENT_FIELDS(t->last.revision, t->last.time_ms)),
                      FIELD_TIME_MS("since", t->since_ms), FIELD_TIME_MS("until", t->until_ms),
                      FIELD_LIST("revisions", &revisions)));
    buf_putc(&json, '\n');
    http_reply(t->x, 200, "application/json", NULL, json.data, json.len);
}

static void timeline_done(uv_work_t *work, int canceled)
{
    struct timeline_request *t = container_of(work, struct timeline_request, work);
    if (t->x) http_set_data(t->x, NULL, NULL);
    if (t->x && (t->status || canceled))
        plain_path_refuse(t->x, 500, t->err.text);
    else if (t->x)
        timeline_answer(t);
    mem_free(t);
}

static void timeline_gone(struct http_exchange *x, void *data)
{
    (void)x;
    ((struct timeline_request *)data)->x = NULL;
}

/* --- the request --- */

static bool param_time(struct http_exchange *x, const char *name, int64_t *ms)
{
    struct str text = http_param(x, name);
    int64_t us;
    if (!text.n) return true;
    if (!time_parse(text, &us)) return false;
    *ms = us / 1000;
    return true;
}

static const char *timeline_parse(struct timeline_request *t)
{
    struct str steps = http_param(t->x, "steps");
    t->until_ms = gate_wall_ms(t->edge->gate);
    t->ends_now = !http_param(t->x, "until").n;
    t->steps = TIMELINE_STEPS;
    if (!str_is(http_method(t->x), "GET")) return "use GET";
    bool has_revision =
        str_to_u64(http_param(t->x, "until"), &t->until_revision) && t->until_revision;
    if (!param_time(t->x, "since", &t->since_ms) ||
        (!has_revision && !param_time(t->x, "until", &t->until_ms)))
        return "since and until must be times, such as 2026-01-31T03:12:00Z";
    if (t->until_ms < t->since_ms) return "since must not be later than until";
    if (steps.n && (!str_to_u64(steps, &t->steps) || !t->steps || t->steps > TIMELINE_STEPS_MAX))
        return "steps must be a number from 1 to 1000";
    return NULL;
}

void timeline_endpoint_serve(struct request *request)
{
    const struct endpoints *edge = endpoints_of(request);
    struct http_exchange *x = request_lend_exchange(request);
    if (!params_are_known(x, " since until steps namespace ")) return;
    struct timeline_request *t = mem_new(struct timeline_request);
    t->edge = edge;
    t->x = x;
    const char *mistake = timeline_parse(t);
    if (mistake) {
        plain_path_refuse(x, 400, mistake);
        mem_free(t);
        return;
    }
    http_set_data(x, t, timeline_gone);
    uv_queue_work(t->edge->loop, &t->work, timeline_work, timeline_done);
}
