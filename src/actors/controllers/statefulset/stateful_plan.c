#include "actors/controllers/statefulset/stateful_plan.h"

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
    p->steps[p->count++] = (struct stateful_step){pod->ordinal, pod->object};
}

static bool is_replica(const struct stateful_view *v, const struct stateful_pod *pod)
{
    return pod->ordinal >= v->first && pod->ordinal < v->end;
}

/* With OrderedReady, an outdated pod that is not running is deleted immediately. Otherwise it would block its own
 * replacement after a user has corrected a template whose pods cannot start. */
static bool must_go(const struct stateful_view *v, const struct stateful_pod *pod)
{
    return pod->finished || (v->ordered && pod->outdated && pod->idle && !pod->available);
}

/* plan_replicas and plan_surplus return false if the later stages have to wait. */

static bool plan_replicas(const struct stateful_view *v, struct stateful_plan *out)
{
    size_t i = 0;
    for (int64_t ordinal = v->first; ordinal < v->end && !is_full(out); ordinal++) {
        while (i < v->count && v->pods[i].ordinal < ordinal) i++;
        const struct stateful_pod *pod = &v->pods[i];
        bool exists = i < v->count && pod->ordinal == ordinal;
        if (!exists)
            plan_create(out, ordinal);
        else if (must_go(v, pod) && !pod->deleting && !pod->resting)
            plan_delete(out, pod);
        else if (pod->available && !pod->deleting)
            continue;
        if (v->ordered) return false;
    }
    return !is_full(out);
}

/* Returns the surplus pod with the lowest ordinal that is unavailable or being deleted, or NULL if there is none. */
static const struct stateful_pod *first_unavailable(const struct stateful_view *v)
{
    for (size_t i = 0; i < v->count; i++)
        if (!is_replica(v, &v->pods[i]) && (!v->pods[i].available || v->pods[i].deleting))
            return &v->pods[i];
    return NULL;
}

static bool plan_surplus(const struct stateful_view *v, struct stateful_plan *out)
{
    const struct stateful_pod *first = first_unavailable(v);
    for (size_t i = v->count; i-- > 0 && !is_full(out);) {
        const struct stateful_pod *pod = &v->pods[i];
        if (is_replica(v, pod)) continue;
        bool waits = pod->deleting || (!pod->available && pod != first);
        if (v->ordered && waits) return false;
        if (pod->deleting) continue;
        plan_delete(out, pod);
        if (v->ordered) return false;
    }
    return !is_full(out);
}

static bool can_update(const struct stateful_view *v, const struct stateful_pod *pod)
{
    return is_replica(v, pod) && pod->outdated && !pod->deleting && !pod->finished;
}

static void plan_update(const struct stateful_view *v, struct stateful_plan *out)
{
    int64_t left = v->max_unavailable - (v->end - v->first);
    for (size_t i = 0; i < v->count; i++)
        left += is_replica(v, &v->pods[i]) && v->pods[i].available && !v->pods[i].deleting;
    /* Unavailable pods are replaced first, because that does not reduce availability. With OrderedReady, there are none
     * at this stage. */
    for (size_t i = v->count; i-- > 0 && !is_full(out);)
        if (can_update(v, &v->pods[i]) && !v->pods[i].available) plan_delete(out, &v->pods[i]);
    for (size_t i = v->count; i-- > 0 && left > 0 && !is_full(out);) {
        if (!can_update(v, &v->pods[i]) || !v->pods[i].available) continue;
        plan_delete(out, &v->pods[i]);
        left--;
    }
}

void stateful_plan_make(const struct stateful_view *v, struct stateful_plan *out)
{
    out->count = 0;
    if (plan_replicas(v, out) && plan_surplus(v, out)) plan_update(v, out);
}
