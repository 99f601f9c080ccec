#include "history/diagnosis/window/recorded.h"

#include "api/server/coverage.h"
#include "history/diagnosis/window/objects.h"
#include "history/index/routine.h"
#include "proto/log/recording.h"
#include "proto/scalar/timefmt.h"

#include <stdlib.h>

bool event_is_first_sight(const struct past_event *e)
{
    return e->event.source.version && str_is(e->txn.user, RECORDER_USER);
}

static int64_t later_time(int64_t time_s, struct mp text)
{
    int64_t other_s = time_parse_s(mp_str(text));
    return other_s > time_s ? other_s : time_s;
}

void event_backdate_first_sight(struct past_event *past)
{
    const struct event *e = &past->event;
    if (!event_is_first_sight(past)) return;
    int64_t since_s = e->type == EVENT_DELETING ? e->deleted_s : e->created_s;
    since_s = later_time(since_s, doc_path(e->body, "lastTimestamp"));
    since_s = later_time(since_s, doc_path(e->body, "series.lastObservedTime"));
    since_s = later_time(since_s, mp_get(doc_path(e->body, "metadata.annotations"),
                                         "endpoints.kubernetes.io/last-change-trigger-time"));
    mp_path_each(it, doc_root(e->status), "conditions")
        since_s = later_time(since_s, mp_get(it.value, "lastTransitionTime"));
    if (since_s > 0 && since_s < past->time_ms / SECOND_MS) past->time_ms = since_s * SECOND_MS;
}

uint64_t recorded_creation(struct window *w, const struct object *o, struct timeline *owner)
{
    int64_t created_ms = (o->id->created_s + 1) * SECOND_MS;
    uint64_t revision = o->id->created_revision;
    if (created_ms > coverage_start_ms(w->describer->q->coverage)) return revision;
    for (size_t i = timeline_fold(w, owner); i--;) {
        const struct past_event *e = owner->changes[i].event;
        if (e->revision <= revision && e->time_ms >= created_ms) revision = e->revision - 1;
    }
    return revision;
}

bool event_is_partly_known(struct window *w, const struct past_event *e)
{
    return e->event.source.version &&
           mp_is(mp_get(caller_find(&w->describer->callers, &e->txn), "evidence"),
                 EVIDENCE_PARTIAL_RECORD);
}

struct str event_automatic_manager(const struct past_event *e)
{
    struct str user = e->txn.user;
    if (!e->event.source.version || !str_starts(user, PROGRAM_USER_PREFIX) ||
        program_is_interactive(text_after(user, PROGRAM_USER_PREFIX)))
        return (struct str){0};
    return text_after(user, PROGRAM_USER_PREFIX);
}

bool event_has_unidentified_user(const struct past_event *e)
{
    return e->event.source.version && user_is_unidentified(e->txn.user);
}

bool events_have_same_user(const struct past_event *a, const struct past_event *b)
{
    return str_eq(a->txn.user, b->txn.user) &&
           (!event_has_unidentified_user(a) || llabs(a->time_ms - b->time_ms) < SECOND_MS);
}

bool recorded_is_too_young(const struct window *w, int64_t onset_ms)
{
    const struct coverage *coverage = w->describer->q->coverage;
    return coverage && onset_ms <= coverage_start_ms(coverage);
}

bool recorded_is_from_audit_log(const struct window *w, int64_t time_ms)
{
    return coverage_is_audited(w->describer->q->coverage, time_ms);
}

bool recorded_has_exclusions(const struct window *w, const struct timeline *t, int64_t from_ms)
{
    const struct coverage *c = w->describer->q->coverage;
    return c && coverage_may_exclude(doc_root(c->source),
                                     &(struct coverage_scope){.from_ms = from_ms, .ns = t->ns});
}

bool recorded_has_gap(const struct window *w, const struct timeline *t, int64_t from_ms,
                      int64_t to_ms)
{
    const struct kind *kinds[] = {t->kind, kind_pod, kind_configmap, kind_service};
    for (size_t i = 0; i < COUNT_OF(kinds); i++)
        if (coverage_has_gap(w->describer->q->coverage, kinds[i], from_ms, to_ms)) return true;
    return false;
}
