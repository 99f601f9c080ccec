/* Finds the symptoms that the status and metadata of any kind show: a condition that turned bad, a specification that
 * its controller does not act on, and a deletion that hangs. */
#include "actors/controllers/common/pods.h"
#include "history/diagnosis/symptoms/finders.h"
#include "history/index/vitals.h"
#include "proto/object/disruption_budget.h"

struct mp status_failure(const struct object *o, struct str type)
{
    return vitals_failure(object_status_root(o), type);
}

/* A budget that allows no disruption is common. It becomes a symptom when it blocks an eviction or a drain. */
static void add_draining_nodes(struct window *w, struct symptom *s)
{
    struct mp selector = timeline_field(w, s->subject, w->end.revision, "spec.selector");
    window_each(t, w, kind_pod, s->subject->ns) {
        const struct object *pod = t->present;
        if (!pod || !pod->node || !selector_selects(selector, doc_root(pod->body))) continue;
        struct timeline *node = window_timeline(w, kind_node, ALL_NAMESPACES, istr_str(pod->node));
        bool is_evicted = false;
        for (const struct warning *r = t->warnings; r; r = r->next)
            is_evicted |= text_has(r->message, "PodDisruptionBudget");
        if (!is_evicted &&
            !mp_bool(timeline_field(w, node, w->end.revision, "spec.unschedulable"), false))
            continue;
        s->named = node;
        timelines_add(&s->affected, node);
        timelines_add(&s->affected, timeline_workload(w, t));
    }
}

static void describe_failure(struct window *w, struct symptom *s, const struct object *o,
                             struct mp failure)
{
    struct str reason = value_str(failure, "reason");
    s->type = value_str(failure, "type");
    s->message = message_of(failure.type == MP_MAP ? failure : object_status_root(o));
    s->text = failure.type != MP_MAP
                  ? window_printf(w, "is in the state %.*s", STR_ARGS(failure.s))
                  : window_printf(w, "has the condition %.*s=%.*s%s%.*s", STR_ARGS(s->type),
                                  STR_ARGS(value_str(failure, "status")), reason.n ? ", " : "",
                                  STR_ARGS(reason));
    if (s->subject->kind == kind_node && str_is(s->type, "Ready")) {
        s->reason = SYMPTOM_NODE;
        s->text = "was not ready";
    } else if (str_is(s->type, "ReplicaFailure")) {
        s->reason = reason_of_rejection(s->message);
        s->text = "cannot create pods";
    }
}

static void failure_end(struct symptoms *all, struct symptom *s)
{
    struct window *w = all->window;
    /* A failed Job keeps its condition, but its CronJob has recovered once a later Job succeeds. */
    struct instant success = {0};
    if (s->subject->kind == kind_cronjob)
        success = workload_next_success(w, s->subject, s->from.revision);
    if (success.revision && (!s->to.revision || success.revision < s->to.revision)) s->to = success;
    int64_t ms = symptom_ms(w, s);
    bool explained = s->reason != SYMPTOM_CONDITION || vitals_names_failure(str_of(s->text));
    bool rolls_out = s->reason == SYMPTOM_CONDITION && kind_is_workload(s->subject->kind);
    bool starts = !explained && (!s->good || rolls_out);
    int64_t brief_ms = s->reason == SYMPTOM_NODE ? 0 : BRIEF_MS;
    if (s->to.revision && ms < (starts ? STARTING_MS : brief_ms)) return;
    s->doubtful = starts && ms < PROMPT_MS;
    s->minor = starts && ms < STARTING_MS;
    if (str_is(s->type, BUDGET_CONDITION)) {
        add_draining_nodes(w, s);
        s->minor = !s->affected.count;
        s->doubtful = false;
        s->text = s->minor ? "allows no eviction" : "allows no eviction, and blocks the drain of";
        if (s->minor && (s->to.revision || all->focus != s->subject)) return;
    }
    symptoms_add(all, s);
}

static void find_failures(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    struct symptom s = {0};
    struct mp reason = {0};
    uint64_t good = 0;
    /* A ReplicaSet has no condition apart from ReplicaFailure, and its Deployment only repeats that one. */
    struct str type = t->kind == kind_deployment ? STR("Available") : (struct str){0};
    bool failed = status_failure(t->present, type).type != MP_END;
    for (size_t i = 0; i < t->events.count && !failed; i++) {
        const struct event *e = &t->events.items[i].event;
        struct mp status = e->status ? doc_root(e->status) : doc_path(e->body, "status");
        failed = vitals_failure(status, type).type != MP_END;
    }
    for (size_t i = 0, count = failed ? timeline_fold(w, t) : 0; i < count; i++) {
        struct object_change *c = &t->changes[i];
        struct mp failure = status_failure(c->after, type);
        bool reports = !mp_same(object_status_root(c->before), object_status_root(c->after));
        /* A new reason in the condition starts a new symptom. */
        bool differs = s.reason == SYMPTOM_CONDITION && !mp_same(mp_get(failure, "reason"), reason);
        if (s.subject && (failure.type == MP_END || differs)) {
            s.to = instant_of(c->event);
            failure_end(all, &s);
            s = (struct symptom){0};
        }
        if (failure.type == MP_END && reports) good = c->after ? c->event->revision : 0;
        if (failure.type == MP_END || (s.subject && !reports)) continue;
        uint64_t initial = !i && c->before ? c->before->revision : 0;
        if (!s.subject)
            s = (struct symptom){.reason = SYMPTOM_CONDITION,
                                 .subject = timeline_workload(w, t),
                                 .source = t,
                                 .good = good ? good : initial,
                                 .sign = c->event,
                                 .from = instant_of(c->event)};
        describe_failure(w, &s, c->after, failure);
        reason = mp_get(failure, "reason");
    }
    if (s.subject) failure_end(all, &s);
}

/* --- states that only count while they last --- */

/* Returns the first change of the final run of changes after which `holds` is true, or NULL. */
static struct object_change *held_since(struct window *w, struct timeline *t,
                                        bool (*holds)(const struct object *o))
{
    size_t n = t->events.count;
    if (!t->present && (!n || t->events.items[n - 1].event.type != EVENT_DELETING)) return NULL;
    const struct object *last = timeline_at(w, t, w->end.revision);
    size_t i = last && holds(last) ? timeline_fold(w, t) : 0, count = i;
    while (i && t->changes[i - 1].after && holds(t->changes[i - 1].after)) i--;
    return i < count ? &t->changes[i] : NULL;
}

static bool is_terminating(const struct object *o)
{
    return o->deleted_s;
}

static bool is_not_reconciled(const struct object *o)
{
    int64_t observed =
        object_observed_generation(o, object_status_root(o).type == MP_MAP ? INT64_MAX : 0);
    return !o->deleted_s && observed < object_generation(o);
}

/* Many custom resources never have a status, so a missing one counts only if another object of the kind has one. */
static bool kind_gets_statuses(struct window *w, struct timeline *t)
{
    enum { SAMPLES = 32 };
    unsigned count = 0;
    window_each(other, w, t->kind, ALL_NAMESPACES) {
        if (object_status_root(other->present).type == MP_MAP) return true;
        if (++count == SAMPLES) break;
    }
    return object_status_root(t->present).type == MP_MAP;
}

void find_bad_statuses(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    if (kind_is_workload(t->kind) && screened_is_deferred(t->screened)) return;
    if (t->kind != kind_pod) find_failures(all, t);
    struct object_change *c = held_since(w, t, is_terminating);
    struct symptom s = {.reason = SYMPTOM_DELETION, .subject = t, .text = "is stuck in deletion"};
    if (c) {
        const struct object *o = timeline_at(w, t, w->end.revision);
        buf_auto struct buf names = BUF_INIT;
        mp_path_each(it, object_root(o), "metadata.finalizers")
            buf_printf(&names, "%s%.*s", names.len ? ", " : "it waits for the finalizers ",
                       STR_ARGS(mp_str(it.value)));
        s.message = str_of(arena_text(w->arena, buf_str(&names)));
    } else if (t->kind->custom && kind_gets_statuses(w, t)) {
        c = held_since(w, t, is_not_reconciled);
        s.reason = SYMPTOM_IGNORED;
        s.text = "has a specification that its controller has not acted on";
    }
    if (!c) return;
    s.from = instant_of(c->event);
    s.sign = c->event;
    int64_t ms = symptom_ms(w, &s) - (int64_t)c->after->grace_s * SECOND_MS -
                 (t->kind == kind_namespace ? PROMPT_MS : 0);
    s.minor = ms < STARTING_MS / 2;
    if (ms >= BRIEF_MS) symptoms_add(all, &s);
}
