/* The steps of a rollout, with the numbers of Kubernetes. */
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

/* The sets with pods, the largest first. Of equal ones the newer comes first when they grow, and
 * the older when they shrink. */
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

/* By how much the set changes if all sets keep their share of the deployment. */
static int64_t share(const struct rollout *r, const struct rollout_set *s)
{
    int64_t before = s->scaled_max > 0 ? s->scaled_max : total_pods(r);
    int64_t product = s->size * (r->replicas + r->surge);
    bool round_up = product % before >= before - product % before;
    return r->replicas ? product / before + round_up - s->size : -s->size;
}

/* So a new template that may be broken gets no more pods than its share. */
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
    if (n) resize(sets[0], sets[0]->wanted + left); /* what rounding has left */
}

/* The only set with pods. If none has any: the current one, or else the newest. */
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

/* The size that the current set may have now. */
static int64_t size_of_current(const struct rollout *r)
{
    int64_t size = rollout_current(r)->size;
    int64_t room = r->replicas + r->surge - total_pods(r);
    if (size >= r->replicas) return r->replicas;
    return room > 0 ? least(size + room, r->replicas) : size;
}

/* Takes up to `max` pods from the old sets, the oldest first: only unavailable ones, or any. */
static void shrink_old(struct rollout *r, int64_t max, bool only_unavailable)
{
    for (size_t i = 0; i + 1 < r->count && max > 0; i++) {
        struct rollout_set *s = &r->sets[i];
        int64_t n = least(max, only_unavailable ? s->size - s->available : s->wanted);
        if (n) resize(s, s->wanted - n);
        max -= n;
    }
}

/* Unavailable pods go first, or they would block the rollout: a replica set deletes them before
 * others. Even if all that are left became available, enough must remain. */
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
    if (r->paused || r->halted || (!r->recreate && is_scaling(r)))
        plan_scaling(r);
    else if (!r->observed)
        return; /* their next status brings us back */
    else if (r->recreate)
        plan_recreate(r);
    else
        plan_rolling(r);
}
