#include "history/diagnosis/triage.h"

#include "actors/controllers/common/pods.h"

/* A problem is news for NEW_MS, and an outage for NEW_OUTAGE_MS. One that comes and goes, or in something that has
 * never worked, is news for SETTLED_MS. */
enum {
    NEW_MS = HOUR_MS,
    NEW_OUTAGE_MS = 24 * HOUR_MS,

    CLEARLY_MS = 15 * SECOND_MS
};

const char *triage_severity_word(const struct triage *t)
{
    static const char *const words[] = {"minor", "degraded", "outage"};
    return words[t->severity];
}

const char *triage_pattern_word(const struct triage *t)
{
    static const char *const words[] = {"new", "recurring", "chronic", "intended"};
    return words[t->pattern];
}

/* Returns how long the subject had existed when the symptom began. */
static int64_t age_at_onset(struct window *w, const struct symptom *s)
{
    const struct object *o = timeline_at(w, s->subject, s->from.revision);
    return o ? s->from.ms - o->id->created_s * SECOND_MS : INT64_MAX;
}

static bool has_changed_cause(const struct symptom *s)
{
    const struct verdict *v = s->verdict;
    return v && v->likely &&
           (v->suspects[0].change->before || v->suspects[0].change->of != s->subject);
}

static bool is_regression(struct window *w, const struct symptom *s)
{
    if (s->trigger) return true;
    if (s->verdict && s->verdict->likely && !has_changed_cause(s)) return false;
    if (s->reason == SYMPTOM_ENDPOINTS) return s->sign;
    if (symptom_is_of_pods(s)) {
        const struct workload_record *record = workload_record(w, s->subject);
        return record->last.worked || has_changed_cause(s);
    }
    return s->good || s->reason == SYMPTOM_DELETION || age_at_onset(w, s) > STARTING_MS ||
           has_changed_cause(s);
}

/* Returns whether a pod of the workload was ready at the end of the symptom. */
static bool kept_serving(struct window *w, const struct symptom *s)
{
    uint64_t last = s->to.revision ? s->to.revision - 1 : w->end.revision;
    const struct object *o = timeline_at(w, s->subject, last);
    if (!o || o->id->kind == kind_job || o->id->kind == kind_cronjob) return true;
    if (o->id->kind == kind_pod) return pod_is_ready(o) || pod_is_finished(o);
    return value_int(object_status_root(o),
                     o->id->kind == kind_daemonset ? "numberReady" : "readyReplicas", 0);
}

static bool loses_service(struct window *w, const struct symptom *s)
{
    if (symptom_is_of_pods(s)) return !kept_serving(w, s);
    if (s->reason == SYMPTOM_ENDPOINTS) return !s->ready && !s->planned;
    return reason_has(s->reason, TRAIT_CUTS_OFF);
}

/* Returns how long the pod had been ready before the symptom's last observation, which *last is set to. */
static int64_t last_run_ms(struct window *w, const struct symptom *s, const struct symptom **last)
{
    const struct symptom *previous = NULL, *end = s;
    while (end->others) end = end->others;
    for (; s->others; s = s->others)
        if (s->source == end->source && s->to.revision && s->to.revision <= end->from.revision)
            previous = s;
    *last = end;
    if (previous) return end->from.ms - previous->to.ms;
    return pod_last_run(w, end->source, end->pod,
                        (struct instant){.revision = end->from.revision - 1})
        .ms;
}

/* A container that was restarted, or a pod that replaces an evicted one, has not recovered until it outlasts the run
 * that failed. */
static bool may_crash_again(struct window *w, const struct symptom *s)
{
    if (!s->pod || (!reason_has(s->reason, TRAIT_EXITED) && !s->killed)) return false;
    int64_t run_ms = last_run_ms(w, s, &s);
    const struct object *pod = unless_deleted(timeline_at(w, s->source, w->end.revision));
    if (!pod || pod->id->created_revision > s->from.revision ||
        (pod_is_finished(pod) && !mp_is(status_path(pod->status, "reason"), "Evicted")))
        return false;
    return run_ms < SETTLED_MS && w->end.ms - s->to.ms < run_ms + run_ms / 2 + BRIEF_MS;
}

/* A crash loop in which the pod works for a while each time is no lasting outage. */
static bool stays_down(struct window *w, const struct symptom *s)
{
    if (s->times == 1 || !is_container_failure(s)) return true;
    int64_t run_ms = last_run_ms(w, s, &s);
    return run_ms < STARTING_MS || symptom_ms(w, s) > SETTLED_MS;
}

/* Episodes are normal once they have gone on for a while. They are normal from the start if the subject has never been
 * without them for long, and no change is behind them. */
static bool is_recurring(struct window *w, const struct symptom *s, enum severity severity)
{
    const struct series *series = s->series;
    const struct verdict *v = s->verdict;
    if (!series ||
        (severity == SEVERITY_OUTAGE && (series->count == 2 || symptom_ms(w, s) > STARTING_MS)))
        return false;
    int64_t span_ms = series->last->from.ms - series->first->from.ms;
    if (!verdict_has_suspect(v))
        return (series->count > 2 && span_ms > SETTLED_MS) ||
               age_at_onset(w, series->first) < 3 * span_ms / (series->count - 1);
    /* An episode with a cause of its own is news, however many there were before. */
    return series->count > 2 && span_ms > SETTLED_MS &&
           v->suspects[0].change->event->revision <= series->first->from.revision;
}

/* An autoscaler reaches its maximum as it is meant to, and lacks metrics whenever pods start. */
static bool is_routine_for_autoscaler(struct window *w, const struct symptom *s)
{
    return s->subject->kind == kind_hpa && s->verdict && !has_changed_cause(s) &&
           (str_is(s->type, "ScalingLimited") || symptom_ms(w, s) < SETTLED_MS / 2);
}

static enum pattern pattern_of(struct window *w, const struct symptom *s, const struct triage *t)
{
    int64_t new_ms = t->severity == SEVERITY_OUTAGE && stays_down(w, s) ? NEW_OUTAGE_MS : NEW_MS;
    if (s->minor && (s->trigger || s->planned)) return PATTERN_INTENDED;
    if (is_recurring(w, s, t->severity)) return PATTERN_RECURRING;
    if (symptom_ms(w, s) < (t->is_regression ? new_ms : SETTLED_MS)) return PATTERN_NEW;
    return !stays_down(w, s) && t->is_regression ? PATTERN_RECURRING : PATTERN_CHRONIC;
}

struct triage triage_of(struct window *w, const struct symptom *s)
{
    const struct symptom *root = s->verdict && s->verdict->root ? s->verdict->root : s;
    struct triage t = {.is_regression = is_regression(w, s), .since = s->from};
    /* The Service of a pod that crashes at every start has endpoints for moments, without ever having served. */
    bool mirrors_root = s->reason == SYMPTOM_ENDPOINTS && root != s && symptom_is_of_pods(root) &&
                        (s->series || !t.is_regression || !is_regression(w, root));
    struct triage of_root = mirrors_root ? triage_of(w, root) : t;
    t.is_regression &= of_root.is_regression;
    t.is_current = !s->doubtful && (!s->to.revision || may_crash_again(w, s));
    if (!s->minor && !is_routine_for_autoscaler(w, s))
        t.severity = t.is_regression && loses_service(w, s) ? SEVERITY_OUTAGE : SEVERITY_DEGRADED;
    t.pattern = mirrors_root && of_root.pattern != PATTERN_INTENDED ? of_root.pattern
                                                                    : pattern_of(w, s, &t);
    t.since = t.pattern == PATTERN_RECURRING && s->series ? s->series->first->from : of_root.since;
    return t;
}

void triage_compare_with_news(struct triage *t, int64_t news_ms)
{
    if (t->pattern == PATTERN_NEW && t->is_current && !t->is_regression &&
        t->since.ms + CLEARLY_MS < news_ms)
        t->pattern = PATTERN_CHRONIC;
}
