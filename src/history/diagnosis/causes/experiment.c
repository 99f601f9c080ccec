/* Finds out which changes a symptom depends on, by undoing them in forks. */
#include "history/diagnosis/causes/experiment.h"

enum { GROUP_SIZE = 8, DWARFS = 4 };

static bool scales_subject(const struct experiment *e, const struct object_change *c)
{
    return c->of == e->plan.subject && c->before && c->after &&
           object_wanted_pods(c->after) > object_wanted_pods(c->before);
}

bool is_large_scale_up(const struct object_change *c)
{
    return object_wanted_pods(c->before) &&
           object_wanted_pods(c->after) > 2 * object_wanted_pods(c->before) + 1;
}

/* Returns whether a fork that is treated in the same way, but in which nothing is undone, has the symptom. */
static bool control_has_symptom(struct experiment *e, struct fork_plan plan)
{
    bool *has_run = &e->controls[plan.restarts][plan.replaces_pods].has_run;
    bool *has_symptom = &e->controls[plan.restarts][plan.replaces_pods].has_symptom;
    plan.undone_count = 0;
    if (!*has_run && !window_is_late(e->window, RESERVE_MS))
        *has_symptom = fork_run(e->window, &plan).has_symptom;
    *has_run = true;
    return *has_symptom;
}

/* Returns how the subject recovers without the suspects whose bits are set, or NULL. */
static const char *try_without(struct experiment *e, uint64_t bits)
{
    struct object_change *undone[SUSPECTS_MAX];
    struct fork_plan plan = e->plan;
    plan.undone = undone;
    for (size_t i = 0; i < e->count; i++) {
        if (!(bits >> i & 1)) continue;
        undone[plan.undone_count++] = e->suspects[i];
        /* A fork that undoes a scale-up also recreates the existing pods. If they cannot be created either, the
         * scale-up only exposed the problem and is not its cause. */
        plan.replaces_pods |= scales_subject(e, e->suspects[i]);
        /* Going back to pods that still run would hide that no new pod can start. */
        plan.restarts |= e->suspects[i]->of == plan.subject &&
                         kind_is_workload(plan.subject->kind) &&
                         change_touches(e->window, e->suspects[i], "spec.template");
    }
    const char *recovery =
        window_is_late(e->window, RESERVE_MS) ? NULL : fork_run(e->window, &plan).recovery;
    return recovery && control_has_symptom(e, plan) ? recovery : NULL;
}

struct symptom *failure_beyond_forks(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    analysis_each_symptom(other, a) {
        if ((other->subject != s->subject && !timelines_have(&s->affected, other->subject)) ||
            (other->reason != SYMPTOM_IMAGE && !is_container_failure(other)) || other->minor ||
            other->doubtful || !analysis_coincides(a, other, s->to))
            continue;
        const struct object *o = timeline_at(a->window, other->subject,
                                             s->to.revision ? s->to.revision - 1 : UINT64_MAX);
        if (o && !value_int(object_status_root(o),
                            o->id->kind == kind_daemonset ? "numberReady" : "readyReplicas", 0))
            return other;
    }
    return NULL;
}

/* Removing any consumer frees a shared resource, so that a fork without one proves nothing. */
static bool is_consumer(const struct experiment *e, const struct object_change *c)
{
    if (!kind_has_pods(c->of->kind) || !symptom_is_of_pods(e->analysis->symptom)) return false;
    return c->of == e->analysis->symptom->subject
               ? scales_subject(e, c)
               : unless_deleted(c->after) &&
                     object_wanted_pods(c->after) >= object_wanted_pods(c->before);
}

static void add_result(struct experiment *e, size_t i, const char *undone, const char *recovery,
                       struct suspect s)
{
    bool would_fail = failure_beyond_forks(e->analysis);
    s.why = window_printf(e->window, "in a fork without %s, %s %s again%s", undone,
                          timeline_title(e->window, e->plan.subject), recovery,
                          would_fail ? ", but only because its containers do not fail there" : "");
    if (!(s.facts & FACTS_OF_CONNECTION))
        s.facts |= is_consumer(e, e->suspects[i]) ? FACT_CONSUMER
                   : would_fail                   ? FACT_NEEDED
                                                  : FACT_PROVEN;
    timelines_add(&s.via, e->plan.subject);
    suspect_add(e->analysis, e->suspects[i], s);
}

/* Few of the workloads in other namespaces are to blame, and a fork with all pods is expensive. So their changes are
 * undone in groups. Returns the bits of the suspects whose group made no difference. */
static uint64_t clear_competitors(struct experiment *e, bool has_worked)
{
    uint64_t cleared = 0, group = 0;
    for (size_t i = 0, size = 0; i < e->count; i++) {
        const struct timeline *t = e->suspects[i]->of;
        bool is_unlikely =
            !str_eq(t->ns, e->plan.subject->ns) ||
            (!has_worked && t != e->plan.subject && e->analysis->symptom->reason == SYMPTOM_FULL);
        if (kind_has_pods(t->kind) && is_unlikely) {
            group |= UINT64_C(1) << i;
            size++;
        }
        if (size < GROUP_SIZE) continue;
        if (!try_without(e, group)) cleared |= group;
        group = size = 0;
    }
    return cleared;
}

/* Returns whether another change that also explains the symptom makes this one a bystander. A rule is one if the
 * subject worked under it until someone else's edit, and a workload if another one took several times as much space. */
static bool is_outweighed(const struct experiment *e, const struct object_change *c,
                          const struct object_change *other)
{
    if (events_have_same_user(c->event, other->event)) return false;
    if (kind_has_pods(c->of->kind))
        return kind_has_pods(other->of->kind) && added_requests(e, c) > 0 &&
               added_requests(e, other) >= DWARFS * added_requests(e, c);
    bool is_routine = kind_has_pods(other->of->kind) &&
                      change_touches(e->window, other, "replicas") && !is_large_scale_up(other);
    return !c->before && other->before && !is_routine &&
           other->event->revision > c->event->revision;
}

/* Returns whether any single change before the onset is enough to explain the symptom. */
static bool try_each(struct experiment *e, bool has_worked)
{
    const char *recoveries[SUSPECTS_MAX];
    struct timelines found = {0};
    bool of_workloads = false;
    uint64_t cleared = clear_competitors(e, has_worked);
    for (size_t i = 0; i < e->count; i++) {
        const struct object_change *c = e->suspects[i];
        /* Undoing the creation of an object also undoes the later change that has already been found. */
        bool counts = c->event->revision <= e->analysis->onset && !(cleared >> i & 1) &&
                      (c->before || !timelines_have(&found, c->of));
        recoveries[i] = counts ? try_without(e, UINT64_C(1) << i) : NULL;
        if (recoveries[i]) timelines_add(&found, c->of);
        of_workloads |= recoveries[i] && kind_has_pods(c->of->kind) && !scales_subject(e, c);
    }
    /* A suspect that was not tried for lack of time might have been as good. */
    if (window_is_late(e->window, RESERVE_MS)) return false;
    for (size_t i = 0; i < e->count; i++) {
        const struct object_change *c = e->suspects[i];
        /* An ordinary scale-up is the cause only if nothing else is. A rule that is older than an object that never
         * worked is no more the cause than that object's creation. Changes of nodes and rules that are each necessary
         * act together, whereas any workload might have been the one to make space. */
        bool scales = scales_subject(e, c);
        struct suspect s = {.group = has_worked && !of_workloads && !scales ? e->analysis : NULL};
        if ((scales && !is_large_scale_up(c)) || (!has_worked && !c->before)) s.facts = FACT_INPUT;
        /* Another workload may use what is free. It stands out only if it has just taken it. */
        bool competes = !scales && is_consumer(e, c) && c->of->kind != kind_cronjob;
        if (competes && e->analysis->symptom->from.ms - c->event->time_ms > MOUNT_MS)
            s.facts |= FACT_POSSIBLE;
        for (size_t k = 0; recoveries[i] && k < e->count; k++)
            if (recoveries[k] && is_outweighed(e, c, e->suspects[k]))
                s.facts = FACT_INPUT | FACT_CLEARED;
        if (recoveries[i]) add_result(e, i, "this change", recoveries[i], s);
    }
    return found.count;
}

/* Undoes all suspects, and then keeps only those that are needed, to find causes that act together. */
static bool try_together(struct experiment *e)
{
    uint64_t bits = (UINT64_C(1) << e->count) - 1;
    const char *recovery = e->count > 1 ? try_without(e, bits) : NULL;
    bool precedes = false;
    for (size_t i = 0; recovery && i < e->count; i++) {
        const char *without_fewer = try_without(e, bits & ~(UINT64_C(1) << i));
        precedes |= !without_fewer && e->suspects[i]->event->revision <= e->analysis->onset;
        if (!without_fewer) continue;
        bits &= ~(UINT64_C(1) << i);
        recovery = without_fewer;
    }
    if (!precedes || window_is_late(e->window, RESERVE_MS)) return false;
    for (size_t i = 0; i < e->count; i++)
        if (bits >> i & 1)
            add_result(
                e, i, bits & (bits - 1) ? "these changes" : "this change", recovery,
                (struct suspect){.group = is_consumer(e, e->suspects[i]) ? NULL : e->analysis});
    return true;
}

bool experiment_run(struct analysis *a, uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct experiment e = {a, w,
                           .plan = {.subject = s->subject, .endpoints = s->ready ? s->wanted : 1}};
    e.plan.reason = s->reason;
    e.plan.with_all_pods = reason_has(s->reason, TRAIT_CONTESTED);
    if (s->subject->kind == kind_cronjob)
        e.plan.subject = s->pod ? timeline_owner(w, s->source) : s->source;
    if (e.plan.with_all_pods || text_has(s->message, "Policy")) window_load(w, ALL_NAMESPACES);
    w->too_short |= good && good < w->first_revision;
    /* The present shows all that stands in the way of a recovery. The onset is free of later attempts at a repair. */
    for (int at_onset = s->to.revision != 0; at_onset < 2 && e.plan.subject; at_onset++) {
        e.newest = e.plan.revision = at_onset ? a->onset : w->end.revision;
        memset(e.controls, 0, sizeof e.controls);
        collect_candidates(&e, good);
        /* A symptom that the fork does not reproduce is not the control plane's decision. */
        if (!e.count || !control_has_symptom(&e, e.plan) ||
            !(try_each(&e, good) || (good && try_together(&e))))
            continue;
        /* A scale-up may need something, such as another volume, that was taken away before the last pod started. */
        if (good && s->reason == SYMPTOM_CLAIM && a->verdict.count == 1 &&
            a->verdict.suspects[0].facts == FACT_INPUT) {
            e.newest = good;
            collect_candidates(&e, 0);
            try_each(&e, true);
        }
        return true;
    }
    a->verdict.checked[CHECK_CONTROL_PLANE] = !e.count;
    a->verdict.unfinished |= e.count == SUSPECTS_MAX;
    if (e.count && e.count < SUSPECTS_MAX && symptom_is_of_pods(s))
        a->verdict.explanation =
            "no fork showed that one of the recent changes is the cause; see the message";
    return false;
}
