/* Plans the steps of a rollout, with the same replica counts that Kubernetes would choose. */
#include "actors/controllers/deployment/rollout.h"

#include "base/mem.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t total_pods(const struct rollout *r)
{
    int64_t n = 0;
    for (size_t i = 0; i < r->count; i++) n += r->sets[i].pods;
    return n;
}

static int64_t total_available(const struct rollout *r)
{
    int64_t n = 0;
    for (size_t i = 0; i < r->count; i++) n += r->sets[i].available;
    return n;
}

static void resize(struct rollout_set *s, int64_t wanted)
{
    s->wanted = wanted > 0 ? wanted : 0;
    s->resized = true;
}

/* --- a changed number of replicas --- */

static bool is_scaling(const struct rollout *r)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->sets[i].size && r->sets[i].scaled_for >= 0 && r->sets[i].scaled_for != r->replicas)
            return true;
    return false;
}

/* Stores the ReplicaSets whose size is not 0 in `out`, largest first, and returns their number. Among sets of equal
 * size, the newer one comes first when scaling up, and the older one when scaling down. */
static size_t order_by_size(const struct rollout *r, bool grow, struct rollout_set **out)
{
    size_t n = 0;
    for (size_t i = 0; i < r->count; i++) {
        struct rollout_set *s = &r->sets[i];
        size_t at = n;
        if (!s->size) continue;
        for (; at && (out[at - 1]->size < s->size ||
                      (out[at - 1]->size == s->size && (out[at - 1]->age < s->age) == grow));
             at--)
            out[at] = out[at - 1];
        out[at] = s;
        n++;
    }
    return n;
}

/* Returns by how much the ReplicaSet's size must change if all ReplicaSets keep their share of the Deployment. */
static int64_t share(const struct rollout *r, const struct rollout_set *s)
{
    int64_t before = s->scaled_max > 0 ? s->scaled_max : total_pods(r);
    int64_t product = s->size * (r->replicas + r->surge);
    bool round_up = product % before >= before - product % before;
    return r->replicas ? product / before + round_up - s->size : -s->size;
}

/* Scales all ReplicaSets proportionally, so that a new template that may be broken gets no more than its share of the
 * pods. */
static void scale_in_proportion(struct rollout *r)
{
    mem_auto struct rollout_set **sets = mem_alloc(r->count * sizeof(struct rollout_set *));
    int64_t left = r->replicas ? r->replicas + r->surge : 0;
    for (size_t i = 0; i < r->count; i++) left -= r->sets[i].size;
    bool grow = left > 0;
    size_t n = order_by_size(r, grow, sets);
    for (size_t i = 0; i < n; i++) {
        int64_t change = left ? share(r, sets[i]) : 0;
        if (grow ? change > left : change < left) change = left;
        resize(sets[i], sets[i]->size + change);
        left -= change;
    }
    /* The largest set absorbs the rounding error. */
    if (n) resize(sets[0], sets[0]->wanted + left);
}

/* Returns the only ReplicaSet whose size is not 0, or NULL if there are several. If there is none, returns the current
 * ReplicaSet, or the newest one if the current one does not exist. */
static struct rollout_set *only_active(const struct rollout *r)
{
    struct rollout_set *only = NULL, *newest = rollout_current(r);
    if (!newest->object) newest = r->count > 1 ? newest - 1 : NULL;
    for (size_t i = 0; i < r->count; i++) {
        if (!r->sets[i].size) continue;
        if (only) return NULL;
        only = &r->sets[i];
    }
    return only ? only : newest;
}

static void remove_old(struct rollout *r)
{
    for (size_t i = 0; i + 1 < r->count; i++)
        if (r->sets[i].size) resize(&r->sets[i], 0);
}

static void plan_scaling(struct rollout *r)
{
    struct rollout_set *only = only_active(r), *current = rollout_current(r);
    if (only) {
        if (only->size != r->replicas || only->scaled_for != r->replicas) resize(only, r->replicas);
    } else if (!r->observed) {
        return;
    } else if (current->size == r->replicas && current->scaled_for == r->replicas &&
               current->available == r->replicas) {
        remove_old(r);
    } else {
        scale_in_proportion(r);
    }
}

/* --- a new template --- */

/* Returns the size that the current ReplicaSet may have in this step without exceeding maxSurge. */
static int64_t size_of_current(const struct rollout *r)
{
    int64_t size = rollout_current(r)->size;
    int64_t room = r->replicas + r->surge - total_pods(r);
    if (size >= r->replicas) return r->replicas;
    return room > 0 ? least(size + room, r->replicas) : size;
}

/* Scales the old ReplicaSets down by up to `max` pods in total, oldest first. If `only_unavailable` is set, each
 * shrinks by no more than its number of unavailable pods. */
static void shrink_old(struct rollout *r, int64_t max, bool only_unavailable)
{
    for (size_t i = 0; i + 1 < r->count && max > 0; i++) {
        struct rollout_set *s = &r->sets[i];
        int64_t n = least(max, only_unavailable ? s->size - s->available : s->wanted);
        if (n) resize(s, s->wanted - n);
        max -= n;
    }
}

/* Unavailable old pods are removed first, because they would otherwise block the rollout. This relies on a ReplicaSet
 * deleting unavailable pods before others. The removal is limited so that the minimum availability is met if all
 * remaining old pods become available. */
static void plan_rolling(struct rollout *r)
{
    struct rollout_set *current = rollout_current(r);
    int64_t size = size_of_current(r), at_least = r->replicas - r->unavailable;
    r->creates = !current->object;
    if (r->creates || size != current->size) {
        resize(current, size);
        return;
    }
    int64_t spare = current->available - at_least;
    for (size_t i = 0; i + 1 < r->count; i++) spare += r->sets[i].size;
    shrink_old(r, spare, true);
    shrink_old(r, total_available(r) - at_least, false);
}

static void plan_recreate(struct rollout *r)
{
    struct rollout_set *current = rollout_current(r);
    bool old = r->old_pods;
    for (size_t i = 0; i + 1 < r->count; i++) old |= r->sets[i].pods > 0;
    r->creates = !old && !current->object;
    if (old)
        remove_old(r);
    else if (r->creates || current->size != r->replicas)
        resize(current, r->replicas);
}

void rollout_plan(struct rollout *r)
{
    if (r->paused || r->halted || (!r->recreate && is_scaling(r))) plan_scaling(r);
    /* The next status update of a ReplicaSet triggers another step. */
    else if (!r->observed)
        return;
    else if (r->recreate)
        plan_recreate(r);
    else
        plan_rolling(r);
}
