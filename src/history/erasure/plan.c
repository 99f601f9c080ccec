#include "history/erasure/plan.h"

#include "base/clock.h"
#include "base/mem.h"
#include "history/erasure/plan_walk.h"
#include "history/erasure/present.h"
#include "history/query/states/object_states.h"
#include "history/replay/kept_past.h"
#include "history/replay/replay.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/timefmt.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"
#include "store/room.h"

#include <inttypes.h>
#include <time.h>

enum { PLAN_MS = 120 * 1000, PLAN_ATTEMPTS = 8, WAIT_MS = 10 * 1000 };

/* Besides copying its files, a master writes a new keyframe, which releases the old entries from Raft's memory. */
static int plan_room(struct erasure_walk *w, struct error *err)
{
    /* An erasure starts a new segment, whose first blocks are allocated ahead. */
    enum { ROLL_BYTES = 1 << 20 };
    struct erasure_plan *p = w->plan;
    struct replay *r;
    uint64_t keyframe = keyframe_largest_bytes(w->log->store), segment = w->entries.largest_segment;
    int rc = replay_open(&r, w->log->store, w->erasure.head, err);
    if (rc) return rc;
    if (!(rc = replay_to(r, w->erasure.head, err))) {
        p->growth_bytes = w->entries.growth + p->body->len;
        p->needed_bytes = p->growth_bytes + ROLL_BYTES + replay_state_bytes(replay_world(r)) +
                          (keyframe > segment ? keyframe : segment);
    }
    replay_close(r);
    return rc;
}

static int plan_body(struct erasure_walk *w, struct error *err)
{
    const struct erasure *e = &w->erasure;
    buf_auto struct buf others = BUF_INIT, entries = BUF_INIT;
    int rc = plan_entries_write(&w->entries, &entries, err);
    if (rc) return rc;
    mp_put_array(&others, w->other_count);
    buf_append(&others, w->others.data, w->others.len);
    w->plan->body = RECORD_DOC(
        FIELD_TEXT("by", e->by), FIELD_TEXT("time", e->time), FIELD_UINT("after", e->after),
        FIELD_UINT("head", e->head), FIELD_UINT("documents", w->plan->documents),
        FIELD_IF(e->fields.type == MP_ARRAY, FIELD_VALUE("fields", e->fields)),
        FIELD_IF(w->other_count, FIELD_VALUE("others", &others)),
        OMIT_EMPTY(FIELD_BOOL("shared", e->shared)), OMIT_EMPTY(FIELD_BOOL("deltas", e->deltas)),
        FIELD_VALUE("entries", &entries));
    return 0;
}

/* --- running the plan --- */

/* Waits for the log, because entries that the core thread has folded may not have reached this master's disk yet. */
static int wait_for(struct past_log *log, uint64_t revision, struct error *err)
{
    uint64_t end = clock_now_ms() + WAIT_MS;
    int rc = past_log_refresh(log, err);
    while (!rc && log->last_revision < revision && clock_now_ms() < end) {
        nanosleep(&(struct timespec){.tv_nsec = 20 * 1000 * 1000}, NULL);
        rc = past_log_refresh(log, err);
    }
    if (rc || log->last_revision >= revision) return rc;
    return error_set(err, E_TIMEOUT,
                     "this master has not yet written the latest changes to disk; try again");
}

static int plan_until(struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    w->until = w->log->last_revision;
    if (!p->until || !*p->until) return 0;
    int rc =
        replay_find_moment(w->log->store, p->until, MOMENT_END, p->now_ms, &w->until, NULL, err);
    if (rc == E_NOTFOUND) return error_set(err, E_INVALID, "the log begins after '%s'", p->until);
    if (w->until > w->log->last_revision) w->until = w->log->last_revision;
    return rc;
}

static int plan_nothing(const struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    int n = (int)p->name.n;
    if (!w->existed && kept_past_set_error(w->log->store, err))
        return error_wrap(err, E_NOTFOUND, "the log has no changes to %s %.*s", p->kind->key, n,
                          p->name.p);
    if (!w->existed)
        return error_set(err, E_NOTFOUND,
                         "there has never been %s %.*s here: check the name and -n", p->kind->key,
                         n, p->name.p);
    if (!w->present)
        return error_set(err, E_CONFLICT, "nothing is left to erase for %s %.*s", p->kind->key, n,
                         p->name.p);
    return error_set(err, E_CONFLICT,
                     "%s %.*s has no old values%s that could be erased: current values cannot be "
                     "erased. Change or delete it first",
                     p->kind->key, n, p->name.p, p->until || p->fields.count ? " there" : "");
}

/* After a loss, the object's events alone may lead to an earlier version, and the current one would pass for old. */
static int find_present(struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    const uint64_t head = w->log->last_revision;
    if (w->losses.count) return plan_replay_version(p, w->log, head, &w->present, err);
    struct object_states states = {.log = w->log};
    int rc = object_states_at(&states, p->kind, p->ns, p->name, head, &w->present, err);
    object_states_free(&states);
    return rc;
}

static int plan_run(struct erasure_walk *w, struct error *err)
{
    struct erasure_plan *p = w->plan;
    const uint64_t damaged = w->log->damaged_count, deltas = w->log->documents.left_out_deltas;
    int rc = wait_for(w->log, p->at_least, err);
    if (!rc) rc = plan_losses_find(&w->losses, p, w->log, err);
    if (!rc) rc = find_present(w, err);
    w->erasure.head = w->log->last_revision;
    if (!rc) rc = plan_until(w, err);
    if (!rc) rc = erasure_walk_run(w, err);
    /* A skipped version could be a delta from an erased one, and no master could fold it afterwards. */
    if (!rc && w->log->damaged_count != damaged)
        rc = error_set(err, E_CORRUPT,
                       "this server's log is damaged: %.*s; use another server, if there is one",
                       (int)strcspn(w->log->left_out.data, "\n"), w->log->left_out.data);
    if (!rc && w->log->documents.left_out_deltas != deltas)
        rc =
            error_set(err, E_CONFLICT,
                      "versions of this object are stored as differences from one that is lost, so "
                      "they can be neither read nor erased. Lower the setting keep-past until they "
                      "are dropped, and erase the rest then");
    /* The erasure would not list the entries of a gap, so their values would stay on the other masters. */
    struct error gap;
    if (!rc && store_check_gap(w->log->store, &gap))
        rc = error_set(err, E_CONFLICT,
                       "%s. Try again when `logship status` no longer reports that", gap.text);
    if (!rc && !p->documents) rc = plan_nothing(w, err);
    if (!rc) rc = present_check(w->present, p->seal_key, err);
    if (!rc) rc = plan_body(w, err);
    return rc ? rc : plan_room(w, err);
}

static int plan_attempt(struct erasure_plan *p, struct past_log *log)
{
    char time[TIME_TEXT];
    time_format_s(p->now_ms / 1000, time);
    struct erasure_walk w = {.plan = p,
                             .log = log,
                             .erasure = {.by = p->by,
                                         .time = str_of(time),
                                         .after = p->after,
                                         .fields = p->fields,
                                         .deltas = p->keeps_deltas}};
    w.entries = (struct plan_entries){.log = log,
                                      .erasure = &w.erasure,
                                      .object = {p->kind, p->ns, p->name},
                                      .keeps_shared = p->keeps_shared};
    p->documents = p->doubt_until = 0;
    doc_unref(p->body);
    p->body = NULL;
    buf_clear(&p->versions);
    buf_clear(&log->left_out);
    int rc = plan_run(&w, &p->err);
    object_unref(w.present);
    object_unref(w.first);
    object_unref(w.now);
    object_unref(w.then);
    plan_losses_free(&w.losses);
    old_documents_free(&w.old);
    plan_entries_free(&w.entries);
    buf_free(&w.others);
    doc_index_free(&w.named);
    doc_index_free(&w.with_old_fields);
    return rc;
}

static bool plan_is_overtaken(const struct past_log *log)
{
    struct keyframe_place base;
    struct error ignored;
    return !keyframe_find_base(log->store, &base, &ignored) && base.revision != log->base_revision;
}

/* Retention can drop the start of the log while it is being read. The plan then begins again at the new start. */
int erasure_plan(struct erasure_plan *p, struct past_log *log)
{
    int rc, attempts = 0;
    log->end_ms = clock_now_ms() + PLAN_MS;
    do rc = plan_attempt(p, log);
    while (rc && ++attempts < PLAN_ATTEMPTS && plan_is_overtaken(log));
    log->end_ms = 0;
    return rc;
}

void erasure_plan_free(struct erasure_plan *p)
{
    doc_unref(p->body);
    buf_free(&p->versions);
}
