#include "actors/controllers/job/job_internal.h"
#include "base/backoff.h"
#include "base/mem.h"

enum { BACKOFF_MAX_MS = 600 * 1000, CREATES_MAX = 1000, DELETES_MAX = 500 };

void job_plan_free(struct job_plan *p)
{
    mem_free(p->deletes);
    mem_free(p->indexes);
}

/* --- the backoff after failures --- */

struct job_backoff job_backoff_next(const struct job_view *v, struct job_backoff before)
{
    int64_t success_s = INT64_MIN;
    for (size_t i = 0; i < v->count; i++) {
        const struct job_pod *p = v->pods[i];
        if (!p->succeeded || !p->tracked || p->recorded) continue;
        int64_t at_s = job_pod_ended_s(p->row.object);
        if (at_s > success_s) success_s = at_s;
    }
    if (success_s != INT64_MIN) before = (struct job_backoff){0};
    for (size_t i = 0; i < v->count; i++) {
        const struct job_pod *p = v->pods[i];
        if (!p->failed || !p->tracked || p->recorded || !job_pod_counts(v, p)) continue;
        int64_t at_s = job_pod_ended_s(p->row.object);
        if (at_s <= success_s) continue;
        before.failures++;
        if (at_s > before.last_s) before.last_s = at_s;
    }
    return before;
}

/* Returns the remaining backoff in seconds. A failure time far in the future comes from a clock that is or was wrong.
 * It causes no delay, because the Job would otherwise wait until that time. */
static int64_t backoff_left(struct job_backoff b, const struct job_view *v)
{
    if (!b.failures) return 0;
    int64_t wait_s =
        (int64_t)backoff_delay(v->first_backoff_ms, BACKOFF_MAX_MS, (uint64_t)b.failures - 1) /
        1000;
    int64_t left_s = b.last_s + wait_s - v->now_s;
    return left_s > 0 && b.last_s - v->now_s <= wait_s ? left_s : 0;
}

/* --- deleting --- */

/* Appends the oldest or the newest pods of the group to plan->deletes, until that has `most` entries. */
static void add_candidates(struct job_plan *plan, const struct pod_table *t, unsigned group,
                           bool oldest, int64_t most)
{
    for (const struct pod_row *row = NULL; plan->deleted < most;) {
        row = oldest ? pod_table_next(t, group, row) : pod_table_previous(t, group, row);
        if (!row) return;
        plan->deletes[plan->deleted++] = row->object;
    }
}

/* Plans the deletion of the active pods except the `wanted` most useful ones. At most one pod is kept for each index.
 * Of a large Job, only the newest of the pods that have made the least progress are ranked. */
static void delete_extra(struct job_plan *plan, const struct job_view *v, int64_t wanted)
{
    const struct pod_table *t = &v->all->table;
    int64_t most = v->active < DELETES_MAX ? v->active : DELETES_MAX, surplus = v->active - wanted;
    plan->deletes = mem_alloc((size_t)most * sizeof(struct object *));
    add_candidates(plan, t, wanted ? JOB_EXTRA : JOB_ACTIVE, true, most);
    int64_t certain = plan->deleted;
    if (certain < surplus) {
        for (unsigned i = JOB_UNBOUND; i <= JOB_WORKING; i++)
            add_candidates(plan, t, i, false, most);
        if (plan->deleted > surplus) {
            pods_rank(plan->deletes + certain, (size_t)(plan->deleted - certain));
            plan->deleted = surplus;
        }
    }
    for (int64_t i = 0; i < plan->deleted; i++) {
        plan->deleted_ready += pod_is_ready(plan->deletes[i]);
        plan->deleted_running += plan->deletes[i]->node != NULL;
    }
}

/* --- creating --- */

/* Returns the lowest index from `from` on that needs a new pod. It may lie beyond the Job's completions. */
static int32_t next_open_index(const struct job_view *v, int32_t from)
{
    for (int32_t before = -1; before != from;) {
        before = from;
        from = index_ranges_gap(&v->failed_indexes, index_ranges_gap(&v->completed, from));
        from = (int32_t)number_set_gap(&v->all->occupied, from);
    }
    return from;
}

static void choose_indexes(struct job_plan *plan, const struct job_view *v)
{
    int64_t wanted = plan->creates;
    plan->creates = 0;
    plan->indexes = mem_alloc((size_t)wanted * sizeof *plan->indexes);
    for (int32_t next = 0; wanted; next++, wanted--) {
        next = next_open_index(v, next);
        if (next >= v->completions) return;
        const struct job_slot *slot = job_pods_slot(v->all, next);
        int64_t wait_s = slot && slot->replaced ? backoff_left(slot->backoff, v) : 0;
        if (!wait_s)
            plan->indexes[plan->creates++] = next;
        else if (!plan->wait_s || wait_s < plan->wait_s)
            plan->wait_s = wait_s;
    }
}

static int64_t wanted_pods(const struct job_view *v)
{
    if (v->suspended) return 0;
    if (v->completions < 0) return v->succeeded ? v->active : v->parallelism;
    int64_t left = v->completions > v->succeeded ? v->completions - v->succeeded : 0;
    return left < v->parallelism ? left : v->parallelism;
}

struct job_plan job_plan_make(const struct job_view *v, const struct job_outcome *outcome,
                              struct job_backoff backoff)
{
    struct job_plan plan = {0};
    int64_t wanted = outcome->condition ? 0 : wanted_pods(v);
    if (v->job->deleted_s && !outcome->condition) return plan;
    if (v->active > wanted || pod_table_count(&v->all->table, JOB_EXTRA)) {
        delete_extra(&plan, v, wanted);
        return plan;
    }
    plan.creates = wanted - v->active - (v->replaces_ended ? v->stopping : 0);
    if (plan.creates > CREATES_MAX) plan.creates = CREATES_MAX;
    if (plan.creates <= 0 || v->is_partial) {
        plan.creates = 0;
        return plan;
    }
    if (v->backoff_per_index < 0) plan.wait_s = backoff_left(backoff, v);
    if (plan.wait_s)
        plan.creates = 0;
    else if (v->indexed)
        choose_indexes(&plan, v);
    return plan;
}
