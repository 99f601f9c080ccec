/* Tries the subject in the state right after a change.
 *
 * Removing any quota, policy, budget or taint lets a fork recover, so that alone says nothing about whoever set it. It
 * is to blame only if the subject could not have worked under it even then. Otherwise the room was taken since. */
#include "history/diagnosis/causes/experiment.h"

/* The subject must both get all its pods again and, with the old ones still running, roll out. */
static struct fork_outcome try_at(const struct experiment *e, const struct object_change *c,
                                  const struct object *demand)
{
    struct fork_plan plan = e->plan;
    bool has_pods = kind_has_pods(plan.subject->kind);
    plan.revision = c->event->revision;
    plan.demand = demand;
    plan.replaces_pods = has_pods;
    if (window_is_late(e->window, RESERVE_MS)) return (struct fork_outcome){0};
    struct fork_outcome replaced = fork_run(e->window, &plan);
    if (!replaced.recovery || !has_pods) return replaced;
    plan.replaces_pods = false;
    plan.restarts = !demand && kind_is_workload(plan.subject->kind);
    return fork_run(e->window, &plan);
}

enum hindsight hindsight_of(const struct experiment *e, const struct object_change *c)
{
    struct window *w = e->window;
    struct timeline *subject = e->plan.subject;
    if (c->event->revision >= e->analysis->onset) return HINDSIGHT_FAILED;
    const struct object *then = timeline_at(w, subject, c->event->revision),
                        *now = timeline_at(w, subject, e->analysis->onset);
    if (!now) return HINDSIGHT_FAILED;
    struct fork_outcome same = try_at(e, c, now);
    if (same.recovery) return HINDSIGHT_HAD_ROOM;
    if (!same.has_symptom) return HINDSIGHT_UNKNOWN;
    if (!then || mp_same(object_field(then, "spec"), object_field(now, "spec")))
        return HINDSIGHT_FAILED;
    return try_at(e, c, NULL).recovery ? HINDSIGHT_TOO_TIGHT : HINDSIGHT_FAILED;
}
