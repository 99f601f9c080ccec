#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"

enum { BACKOFF_FIRST_S = 10, BACKOFF_MAX_S = 600, CREATES_MAX = 1000 };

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
        const struct job_pod *p = &v->pods[i];
        if (!p->succeeded || !p->tracked || p->recorded) continue;
        int64_t at_s = job_pod_ended_s(p->object);
        if (at_s > success_s) success_s = at_s;
    }
    if (success_s != INT64_MIN) before = (struct job_backoff){0};
    for (size_t i = 0; i < v->count; i++) {
        const struct job_pod *p = &v->pods[i];
        if (!p->failed || !p->tracked || p->recorded || !job_pod_counts(v, p)) continue;
        int64_t at_s = job_pod_ended_s(p->object);
        if (at_s <= success_s) continue;
        before.failures++;
        if (at_s > before.last_s) before.last_s = at_s;
    }
    return before;
}

/* Returns the remaining backoff in seconds. A failure time far in the future comes from a clock that is or was wrong.
 * It causes no delay, because the Job would otherwise wait until that time. */
static int64_t backoff_left(struct job_backoff b, int64_t now_s)
{
    int64_t wait_s = BACKOFF_FIRST_S;
    if (!b.failures) return 0;
    for (int64_t i = 1; i < b.failures && wait_s < BACKOFF_MAX_S; i++) wait_s *= 2;
    if (wait_s > BACKOFF_MAX_S) wait_s = BACKOFF_MAX_S;
    int64_t left_s = b.last_s + wait_s - now_s;
    return left_s > 0 && b.last_s - now_s <= wait_s ? left_s : 0;
}

/* --- deleting --- */

static void delete_pod(struct job_plan *plan, const struct job_view *v, size_t i)
{
    const struct object *pod = v->pods[i].object;
    plan->deletes[i] = true;
    plan->deleted++;
    plan->deleted_ready += pod_is_ready(pod);
    plan->deleted_running += pod->node != NULL;
}

/* Plans the deletion of all active pods except the `wanted` most useful ones. At most one pod is kept for each
 * index. */
static void delete_extra(struct job_plan *plan, const struct job_view *v, int64_t wanted)
{
    mem_auto struct object **ranked = mem_alloc((v->count + 1) * sizeof(struct object *));
    struct map by_uid = {0}, kept = {0};
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++) {
        if (!v->pods[i].active) continue;
        ranked[n++] = v->pods[i].object;
        map_put(&by_uid, &v->pods[i].object->id->uid, sizeof(struct uid), &v->pods[i]);
    }
    pods_rank(ranked, n);
    while (n--) {
        struct job_pod *p = map_get(&by_uid, &ranked[n]->id->uid, sizeof(struct uid));
        bool fits = !v->indexed || (p->index >= 0 && !map_get(&kept, &p->index, sizeof p->index));
        if (fits && wanted > 0) {
            wanted--;
            if (v->indexed) map_put(&kept, &p->index, sizeof p->index, p);
        } else {
            delete_pod(plan, v, (size_t)(p - v->pods));
        }
    }
    map_free(&by_uid);
    map_free(&kept);
}

/* --- creating --- */

/* Returns the indexes that do not need a new pod now. Sets *repeats if two active pods have the same index, or if an
 * active pod has none. */
static struct index_ranges taken_indexes(const struct job_view *v, bool *repeats)
{
    mem_auto int32_t *indexes = mem_alloc((v->count + 1) * sizeof *indexes);
    struct index_ranges taken = {0};
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++)
        if (v->pods[i].active && v->pods[i].index >= 0) indexes[n++] = v->pods[i].index;
    index_ranges_add(&taken, indexes, n);
    *repeats = index_ranges_total(&taken) < v->active;
    n = 0;
    for (size_t i = 0; v->replaces_ended && i < v->count; i++)
        if (v->pods[i].stopping && v->pods[i].index >= 0) indexes[n++] = v->pods[i].index;
    index_ranges_add(&taken, indexes, n);
    index_ranges_add_all(&taken, &v->completed);
    index_ranges_add_all(&taken, &v->failed_indexes);
    return taken;
}

/* Returns how many more seconds the index has to wait after its last failure. */
static int64_t index_wait(const struct map *replaced, int32_t index, int64_t now_s)
{
    const struct job_pod *p = map_get(replaced, &index, sizeof index);
    if (!p) return 0;
    struct job_backoff b = {job_pod_failures(p->object, true) + 1, job_pod_ended_s(p->object)};
    return backoff_left(b, now_s);
}

static void choose_indexes(struct job_plan *plan, const struct job_view *v,
                           const struct index_ranges *taken)
{
    struct map replaced = {0};
    for (size_t i = 0; i < v->count; i++)
        if (v->pods[i].replaced_first)
            map_put(&replaced, &v->pods[i].index, sizeof v->pods[i].index, &v->pods[i]);
    int64_t wanted = plan->creates;
    plan->creates = 0;
    plan->indexes = mem_alloc((size_t)wanted * sizeof *plan->indexes);
    int32_t next = 0;
    for (size_t i = 0; i <= taken->count && wanted; i++) {
        int32_t end = i < taken->count ? taken->at[i].first : (int32_t)v->completions;
        for (; next < end && wanted; next++, wanted--) {
            int64_t wait_s = index_wait(&replaced, next, v->now_s);
            if (!wait_s)
                plan->indexes[plan->creates++] = next;
            else if (!plan->wait_s || wait_s < plan->wait_s)
                plan->wait_s = wait_s;
        }
        if (i < taken->count && next <= taken->at[i].last) next = taken->at[i].last + 1;
    }
    map_free(&replaced);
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
    struct job_plan plan = {.deletes = mem_zalloc(v->count + 1)};
    int64_t wanted = outcome->condition ? 0 : wanted_pods(v);
    bool repeats = false;
    if (v->job->deleted_s && !outcome->condition) return plan;
    index_ranges_auto taken = {0};
    if (v->indexed) taken = taken_indexes(v, &repeats);
    if (v->active > wanted || repeats) {
        delete_extra(&plan, v, wanted);
        return plan;
    }
    plan.creates = wanted - v->active - (v->replaces_ended ? v->stopping : 0);
    if (plan.creates > CREATES_MAX) plan.creates = CREATES_MAX;
    if (plan.creates <= 0) {
        plan.creates = 0;
        return plan;
    }
    if (v->backoff_per_index < 0) plan.wait_s = backoff_left(backoff, v->now_s);
    if (plan.wait_s)
        plan.creates = 0;
    else if (v->indexed)
        choose_indexes(&plan, v, &taken);
    return plan;
}
