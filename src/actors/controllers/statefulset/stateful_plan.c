#include "actors/controllers/statefulset/stateful_plan.h"

#include "base/mem.h"

static bool is_full(const struct stateful_plan *p)
{
    return p->count == STATEFUL_STEPS_MAX;
}

static void plan_create(struct stateful_plan *p, int64_t ordinal)
{
    p->steps[p->count++] = (struct stateful_step){.ordinal = ordinal};
}

static void plan_delete(struct stateful_plan *p, const struct stateful_pod *pod)
{
    p->steps[p->count++] = (struct stateful_step){pod->row.key, pod->row.object};
}

static bool is_replica(const struct stateful_view *v, const struct stateful_pod *pod)
{
    return pod->row.key >= v->first && pod->row.key < v->end;
}

/* With OrderedReady, an outdated pod that is not running is deleted immediately. Otherwise it would block its own
 * replacement after a user has corrected a template whose pods cannot start. */
static bool must_go(const struct stateful_view *v, const struct stateful_pod *pod)
{
    if (pod->deleting || pod->resting) return false;
    return pod->finished || (v->ordered && pod->outdated && pod->idle && !pod->available);
}

void stateful_plan_classify(const struct stateful_view *v, struct stateful_pod *pod)
{
    bool replica = is_replica(v, pod), serves = pod->available && !pod->deleting;
    bool updates = replica && pod->outdated && !pod->deleting && !pod->finished;
    const bool groups[] = {
        [STATEFUL_SETTLED] = replica && !must_go(v, pod) && (serves || !v->ordered),
        [STATEFUL_SERVING] = replica && serves,
        [STATEFUL_SURPLUS] = !replica && (v->ordered || !pod->deleting),
        [STATEFUL_SURPLUS_DOWN] = !replica && !serves,
        [STATEFUL_OUTDATED_UP] = updates && pod->available,
        [STATEFUL_OUTDATED_DOWN] = updates && !pod->available,
    };
    for (unsigned i = 0; i < COUNT_OF(groups); i++)
        pod_table_set_group(v->pods, &pod->row, i, groups[i]);
}

/* Deletes at most `most` pods of the group, starting at the highest ordinal. */
static void plan_group(const struct stateful_view *v, enum stateful_group group, int64_t most,
                       struct stateful_plan *out)
{
    const struct stateful_pod *pod = NULL;
    for (; most > 0 && !is_full(out) && (pod = pod_table_previous(v->pods, group, pod)); most--)
        plan_delete(out, pod);
}

/* plan_replicas and plan_surplus return false if the later stages have to wait. */

static bool plan_replicas(const struct stateful_view *v, struct stateful_plan *out)
{
    for (int64_t ordinal = v->first; !is_full(out); ordinal++) {
        ordinal = number_set_gap(&v->pods->groups[STATEFUL_SETTLED], ordinal);
        if (ordinal >= v->end) return true;
        const struct stateful_pod *pod = pod_table_get(v->pods, ordinal);
        if (!pod)
            plan_create(out, ordinal);
        else if (must_go(v, pod))
            plan_delete(out, pod);
        if (v->ordered) break;
    }
    return false;
}

static bool plan_surplus(const struct stateful_view *v, struct stateful_plan *out)
{
    if (!v->ordered) {
        plan_group(v, STATEFUL_SURPLUS, STATEFUL_STEPS_MAX, out);
        return !is_full(out);
    }
    const struct stateful_pod *last = pod_table_previous(v->pods, STATEFUL_SURPLUS, NULL);
    if (!last) return true;
    /* An unavailable pod is deleted only if all surplus pods before it are available. */
    if (!last->deleting &&
        (last->available || pod_table_count(v->pods, STATEFUL_SURPLUS_DOWN) == 1))
        plan_delete(out, last);
    return false;
}

static void plan_update(const struct stateful_view *v, struct stateful_plan *out)
{
    int64_t unavailable = v->end - v->first - pod_table_count(v->pods, STATEFUL_SERVING);
    /* Unavailable pods are replaced first, because that does not reduce availability. With OrderedReady, there are none
     * at this stage. */
    plan_group(v, STATEFUL_OUTDATED_DOWN, STATEFUL_STEPS_MAX, out);
    plan_group(v, STATEFUL_OUTDATED_UP, v->max_unavailable - unavailable, out);
}

void stateful_plan_make(const struct stateful_view *v, struct stateful_plan *out)
{
    out->count = 0;
    if (plan_replicas(v, out) && plan_surplus(v, out)) plan_update(v, out);
}
