/* Finds the symptoms that only Events report: Warnings that last, and writes that admission rejects again and again. */
#include "history/diagnosis/symptoms/finders.h"
#include "proto/log/admission_traces.h"

/* A Warning that repeats is over when it has been missing for SILENT_MS and for three times its longest pause. */
enum { SILENT_MS = 6 * MINUTE_MS, LASTING_MS = 10 * SECOND_MS, REASONS_MAX = 8 };

static void end_no_later(struct instant *end, const struct past_event *e, uint64_t after)
{
    if (e->revision > after && (!end->revision || e->revision < end->revision))
        *end = instant_of(e);
}

/* No Event says that a Warning is over. It is taken to be over once the object has made progress, or an object that the
 * Warning names has changed. If that did not help, the Warning comes again. */
static struct instant warning_end(struct window *w, struct timeline *t, const struct warning *last)
{
    struct instant end = {0};
    uint64_t after = last->event->revision;
    bool creates = str_is(last->reason, "FailedCreate") && kind_is_workload(t->kind);
    timeline_each_event(e, t) {
        if (e->revision <= after) continue;
        struct object_change *c = timeline_change(w, t, e->revision);
        bool progress = c && !creates && e->time_ms > last->event->time_ms + SECOND_MS &&
                        status_failure(c->after, (struct str){0}).type == MP_END;
        progress |= mp_is(doc_path(e->event.status, "phase"), "Bound");
        if (event_is_status(&e->event) ? progress : change_touches(w, c, "spec|data"))
            end_no_later(&end, e, after);
    }
    for (const struct user_change *u = w->changes; u->event && u->event->revision > after; u++)
        if (u->of != t && !kind_has_pods(u->of->kind) &&
            (!u->of->ns.n || str_eq(u->of->ns, t->ns)) && u->of->kind != kind_namespace &&
            text_names(last->message, u->of->name) &&
            change_touches(w, timeline_change(w, u->of, u->event->revision), "spec|data|webhooks"))
            end_no_later(&end, u->event, after);
    if (!creates) return end;
    window_index_namespace(w, t->ns);
    for (struct timeline *pod = timeline_workload(w, t)->first_pod; pod; pod = pod->next_pod)
        timeline_each_event(e, pod)
            if (e->event.type == EVENT_CREATED) end_no_later(&end, e, after);
    return end;
}

static bool ended_before(struct window *w, struct timeline *t, const struct warning *last,
                         const struct warning *next)
{
    struct instant end = warning_end(w, t, last);
    return end.revision && end.revision < next->event->revision;
}

/* Adds the symptom for the run of Warnings that begins with `first`. Returns the start of the next run, or NULL. */
static const struct warning *add_warning_run(struct symptoms *all, struct timeline *t,
                                             const struct warning *first)
{
    struct window *w = all->window;
    const struct warning *last = first, *next;
    int64_t pause_ms = 0;
    for (next = first->next; next; next = next->next) {
        if (!str_eq(next->reason, first->reason)) continue;
        int64_t ms = next->event->time_ms - last->event->time_ms;
        /* A controller reminds of a lasting problem at long intervals, whereas each rejection is of another write. */
        if (ms > SILENT_MS && (ms > HOUR_MS || str_is(first->reason, REFUSAL_REASON) ||
                               ended_before(w, t, last, next)))
            break;
        pause_ms = ms > pause_ms ? ms : pause_ms;
        last = next;
    }
    bool rejected = str_is(first->reason, REFUSAL_REASON),
         repeats = last != first || mp_i64(doc_path(last->event->event.body, "count"), 1) > 1;
    struct symptom s = {.reason = SYMPTOM_WARNING,
                        .subject = timeline_workload(w, t),
                        .source = t,
                        .type = first->reason,
                        .message = last->message,
                        .from_event = true,
                        .from = instant_of(first->event),
                        .to = warning_end(w, t, last)};
    const struct object *o = rejected ? timeline_at(w, t, s.from.revision) : NULL;
    s.good = o ? o->revision : 0;
    bool is_silent = w->end.ms - last->event->time_ms > SILENT_MS + 3 * pause_ms;
    if (!s.to.revision && (next || ((repeats || rejected) && is_silent)))
        s.to = instant_of(last->event);
    if (rejected) {
        s.text = repeats ? "has writes that are rejected again and again"
                         : "had a write that was rejected";
        s.minor = !repeats;
    } else if (str_is(s.type, "FailedCreate") && kind_is_workload(t->kind)) {
        s.reason = reason_of_rejection(s.message);
        s.text = "cannot create pods";
    } else {
        s.text = window_printf(w, "has the warning %.*s", STR_ARGS(s.type));
        s.is_single = !repeats;
        s.minor = symptom_ms(w, &s) < LASTING_MS || text_has(s.type, "Ignored|NoPattern");
    }
    if (!s.to.revision || symptom_ms(w, &s) >= BRIEF_MS) symptoms_add(all, &s);
    return next;
}

void find_lasting_warnings(struct symptoms *all, struct timeline *t)
{
    struct str seen[REASONS_MAX];
    unsigned count = 0;
    /* The status of a ReplicaSet or a pod shows the same failures, and shows when they end. */
    if (t->kind == kind_replicaset || t->kind == kind_rc) return;
    for (const struct warning *w = t->warnings; w && count < REASONS_MAX; w = w->next) {
        if (t->kind == kind_pod &&
            !text_has(w->reason, REFUSAL_REASON "|FailedUpdate|FailedDelete"))
            continue;
        /* A Job that has failed has a condition that says so. */
        if (t->kind == kind_job && text_has(w->reason, "BackoffLimitExceeded|DeadlineExceeded"))
            continue;
        /* The budget has a condition of its own for the evictions that it rejects. */
        bool is_from_one_budget = text_has(w->message, "by PodDisruptionBudget") &&
                                  !text_has(w->message, ", PodDisruptionBudget");
        unsigned i = 0;
        while (i < count && !str_eq(seen[i], w->reason)) i++;
        if (i < count || is_from_one_budget) continue;
        seen[count++] = w->reason;
        for (const struct warning *run = w; run;) run = add_warning_run(all, t, run);
    }
}
