#include "actors/controllers/autoscaler/scaling_rules.h"

#include "base/mem.h"

#include <math.h>

enum {
    /* The Kubernetes default of --horizontal-pod-autoscaler-downscale-stabilization. */
    STABILIZATION_S = 300,
    LONGEST_PERIOD_S = 1800,
    /* Without spec.behavior, one step may double the replicas or raise them to this number. */
    FREE_STEP = 4,
};

static void points_add(struct scaling_points *p, uint64_t now_ms, int32_t replicas)
{
    mem_grow(p->at, p->count, p->cap, 8);
    p->at[p->count++] = (struct scaling_point){now_ms, replicas};
}

static bool is_within(const struct scaling_point *point, int64_t seconds, uint64_t now_ms)
{
    return point->at_ms + (uint64_t)seconds * 1000 > now_ms;
}

static void points_forget(struct scaling_points *p, int64_t seconds, uint64_t now_ms)
{
    size_t old = 0;
    while (old < p->count && !is_within(&p->at[old], seconds, now_ms)) old++;
    if (!old) return;
    p->count -= old;
    memmove(p->at, p->at + old, p->count * sizeof *p->at);
}

void scaling_history_free(struct scaling_history *h)
{
    mem_free(h->recommendations.at);
    mem_free(h->steps.at);
    *h = (struct scaling_history){0};
}

/* --- stabilization --- */

static struct mp direction(const struct scaling_rules *rules, bool up)
{
    return mp_get(rules->behavior, up ? "scaleUp" : "scaleDown");
}

static int64_t window_s(const struct scaling_rules *rules, bool up)
{
    struct mp window = mp_get(direction(rules, up), "stabilizationWindowSeconds");
    return mp_i64(window, up ? 0 : STABILIZATION_S);
}

static int32_t stabilize(const struct scaling_history *h, const struct scaling_rules *rules,
                         int32_t current, int32_t recommendation, uint64_t now_ms)
{
    int64_t up_s = window_s(rules, true), down_s = window_s(rules, false);
    int32_t lowest = recommendation, highest = recommendation;
    for (size_t i = 0; i < h->recommendations.count; i++) {
        const struct scaling_point *p = &h->recommendations.at[i];
        if (is_within(p, up_s, now_ms) && p->replicas < lowest) lowest = p->replicas;
        if (is_within(p, down_s, now_ms) && p->replicas > highest) highest = p->replicas;
    }
    if (rules->behavior.type != MP_MAP) return highest;
    if (current < lowest) return lowest;
    return current > highest ? highest : current;
}

static struct scaling_reason stabilized_reason(bool changed, bool up)
{
    if (!changed)
        return (struct scaling_reason){false, "ReadyForNewScale",
                                       "recommended size matches current size"};
    if (up)
        return (struct scaling_reason){true, "ScaleUpStabilized",
                                       "recent recommendations were lower than current one, "
                                       "applying the lowest recent recommendation"};
    return (struct scaling_reason){true, "ScaleDownStabilized",
                                   "recent recommendations were higher than current one, applying "
                                   "the highest recent recommendation"};
}

/* --- limits --- */

/* Returns the replica count at the start of the period, considering only the changes that the autoscaler made. */
static int32_t before_period(const struct scaling_history *h, int64_t period_s, int32_t current,
                             uint64_t now_ms)
{
    for (size_t i = 0; i < h->steps.count; i++)
        if (is_within(&h->steps.at[i], period_s, now_ms)) current -= h->steps.at[i].replicas;
    return current;
}

static int32_t policy_limit(struct mp policy, int32_t before, bool up)
{
    int64_t value = mp_i64(mp_get(policy, "value"), 0), limit;
    double part = (double)value / 100;
    if (!mp_is(mp_get(policy, "type"), "Percent"))
        limit = up ? before + value : before - value;
    else
        limit = (int64_t)(up ? ceil(before * (1 + part)) : before * (1 - part));
    return limit > INT32_MAX ? INT32_MAX : limit < 0 ? 0 : (int32_t)limit;
}

/* Returns the furthest replica count that the policies currently allow in this direction. */
static int32_t step_limit(const struct scaling_history *h, struct mp rules, int32_t current,
                          bool up, uint64_t now_ms)
{
    struct mp select = mp_get(rules, "selectPolicy");
    if (mp_is(select, "Disabled")) return current;
    bool highest = up != mp_is(select, "Min"), found = false;
    int32_t limit = current;
    mp_each(it, mp_get(rules, "policies")) {
        int64_t period_s = mp_i64(mp_get(it.value, "periodSeconds"), 0);
        int32_t before = before_period(h, period_s, current, now_ms);
        int32_t proposed = policy_limit(it.value, before, up);
        if (!found || (highest ? proposed > limit : proposed < limit)) limit = proposed;
        found = true;
    }
    /* Earlier steps within the period may exceed what the current policies allow, which must not reverse the
     * direction. */
    bool backwards = up ? limit < current : limit > current;
    return backwards ? current : limit;
}

#define TOO_MANY                                                                                   \
    "TooManyReplicas", "the desired replica count is more than the maximum replica count"
#define TOO_FEW "TooFewReplicas", "the desired replica count is less than the minimum replica count"
#define TOO_FAST_UP                                                                                \
    "ScaleUpLimit", "the desired replica count is increasing faster than the maximum scale rate"
#define TOO_FAST_DOWN                                                                              \
    "ScaleDownLimit", "the desired replica count is decreasing faster than the maximum scale rate"
#define WITHIN_RANGE "DesiredWithinRange", "the desired count is within the acceptable range"

static int32_t limit_step(const struct scaling_history *h, const struct scaling_rules *rules,
                          int32_t current, int32_t recommendation, uint64_t now_ms,
                          struct scaling_reason *why)
{
    int32_t most = INT32_MAX, least = 0; /* These are the bounds that the rate limits impose. */
    if (rules->behavior.type != MP_MAP)
        most = current > INT32_MAX / 2   ? INT32_MAX
               : current > FREE_STEP / 2 ? 2 * current
                                         : FREE_STEP;
    else if (recommendation > current)
        most = step_limit(h, direction(rules, true), current, true, now_ms);
    else if (recommendation < current)
        least = step_limit(h, direction(rules, false), current, false, now_ms);
    bool slow_up = most < rules->max;
    bool slow_down = least > rules->min;
    if (!slow_up) most = rules->max;
    if (!slow_down) least = rules->min;
    *why = (struct scaling_reason){false, WITHIN_RANGE};
    if (recommendation < least) {
        *why = slow_down ? (struct scaling_reason){true, TOO_FAST_DOWN}
                         : (struct scaling_reason){true, TOO_FEW};
        return least;
    }
    if (recommendation <= most) return recommendation;
    *why = slow_up ? (struct scaling_reason){true, TOO_FAST_UP}
                   : (struct scaling_reason){true, TOO_MANY};
    return most;
}

struct scaling_decision scaling_decide(struct scaling_history *h, const struct scaling_rules *rules,
                                       int32_t current, int32_t recommendation, uint64_t now_ms)
{
    struct scaling_decision d = {0};
    int64_t up_s = window_s(rules, true), down_s = window_s(rules, false);
    if (!h->recommendations.count) points_add(&h->recommendations, now_ms, current);
    int32_t stable = stabilize(h, rules, current, recommendation, now_ms);
    points_add(&h->recommendations, now_ms, recommendation);
    points_forget(&h->recommendations, up_s > down_s ? up_s : down_s, now_ms);
    bool up = rules->behavior.type == MP_MAP && recommendation >= current;
    d.stabilized = stabilized_reason(stable != recommendation, up);
    d.replicas = limit_step(h, rules, current, stable, now_ms, &d.limited);
    return d;
}

void scaling_done(struct scaling_history *h, int32_t from, int32_t to, uint64_t now_ms)
{
    points_forget(&h->steps, LONGEST_PERIOD_S, now_ms);
    points_add(&h->steps, now_ms, to - from);
}
