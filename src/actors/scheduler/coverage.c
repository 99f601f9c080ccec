/* Recomputes which PodDisruptionBudgets cover a pod, after a budget was added, removed or given another selector. A
 * budget may select any number of pods, so the work is spread over turns. */
#include "actors/scheduler/scheduler_internal.h"

#include "base/mem.h"

static void coverage_add_budget(struct coverage *c, struct object *budget)
{
    if (!budget) return;
    if (c->budget_count == c->budget_cap) {
        c->budget_cap = 2 * c->budget_cap + 4;
        c->budgets = mem_resize(c->budgets, c->budget_cap * sizeof(struct object *));
    }
    c->budgets[c->budget_count++] = object_ref(budget);
}

void coverage_budget_changed(struct scheduler *s, struct object *before, struct object *after)
{
    if (!preemption_budget_changed(&s->preemption, before, after)) return;
    if (world_delivers_later(&s->subscriber, kind_pod)) return;
    coverage_add_budget(&s->coverage, before);
    coverage_add_budget(&s->coverage, after);
}

static void coverage_add_pod(void *ctx, struct object *pod)
{
    struct coverage *c = ctx;
    mem_grow(c->pods, c->pod_count, c->pod_cap, 16);
    c->pods[c->pod_count++] = pod->id->uid;
}

static void coverage_next_budget(struct scheduler *s, struct coverage *c)
{
    struct object *budget = c->budgets[--c->budget_count];
    struct selector *selector = NULL;
    struct mp given = doc_path(budget->body, "spec.selector");
    if (given.type != MP_MAP || selector_from_doc(given, &selector, NULL)) selector = NULL;
    bool all = pod_finder_each(&s->finder, budget->id->ns, selector, coverage_add_pod, c);
    /* A pass over the whole namespace also serves its other budgets. */
    while (all && c->budget_count && c->budgets[c->budget_count - 1]->id->ns == budget->id->ns)
        object_unref(c->budgets[--c->budget_count]);
    selector_free(selector);
    object_unref(budget);
}

static void coverage_next_pod(struct scheduler *s, struct coverage *c)
{
    const struct actor *a = world_by_uid(system_world(s->system), &c->pods[--c->pod_count]);
    const struct object *pod = a ? a->object : NULL;
    if (!pod || !pod_counts(pod)) return;
    struct resident like = pod_resident(s, pod);
    preemption_guard(&s->preemption, pod->node, &like, pod->id->ns, object_labels(pod));
}

bool coverage_is_stale(const struct scheduler *s)
{
    return s->coverage.pod_count || s->coverage.budget_count;
}

void coverage_turn(struct scheduler *s)
{
    while (coverage_is_stale(s)) {
        if (s->coverage.pod_count)
            coverage_next_pod(s, &s->coverage);
        else
            coverage_next_budget(s, &s->coverage);
        if (system_turn_is_over(s->system)) return;
    }
    coverage_forget(s);
}

void coverage_forget(struct scheduler *s)
{
    struct coverage *c = &s->coverage;
    while (c->budget_count) object_unref(c->budgets[--c->budget_count]);
    mem_free(c->budgets);
    mem_free(c->pods);
    *c = (struct coverage){0};
}
