#include "actors/controllers/autoscaler/replica_count.h"

#include <math.h>

enum {
    /* The Kubernetes default of --horizontal-pod-autoscaler-cpu-initialization-period. */
    STARTING_MS = 300 * 1000,
    /* The Kubernetes default of --horizontal-pod-autoscaler-initial-readiness-delay. */
    FIRST_READY_MS = 30 * 1000,
};

/* Returns whether the pod's CPU usage must be ignored because the pod is starting. During the initialization period,
 * usage counts only if the whole metrics window is after the pod became ready. After that period, even an unready pod
 * counts, unless it has never been ready. */
static bool is_starting(const struct replica_info *pod, int64_t now_ms)
{
    if (!pod->has_condition) return true;
    if (pod->started_ms + STARTING_MS > now_ms)
        return pod->is_unready || pod->measured_ms < pod->changed_ms + pod->window_ms;
    return pod->is_unready && pod->started_ms + FIRST_READY_MS > pod->changed_ms;
}

enum replica_state replica_state(const struct replica_info *pod, bool of_cpu, int64_t now_ms)
{
    if (pod->is_gone) return REPLICA_IGNORED;
    if (pod->is_pending) return REPLICA_UNREADY;
    if (!pod->is_measured) return REPLICA_MISSING;
    return of_cpu && is_starting(pod, now_ms) ? REPLICA_UNREADY : REPLICA_MEASURED;
}

struct sums {
    __int128 used, requested; /* The total memory of many large pods can exceed 64 bits. */
    int64_t pods;
};

static void sums_add(struct sums *s, int64_t used, int64_t request)
{
    s->used += used;
    s->requested += request;
    s->pods++;
}

/* Returns the usage as a multiple of the target. As in Kubernetes, a percentage is first truncated to a whole
 * number. */
static double sums_ratio(const struct sums *s, const struct replica_target *target,
                         struct replica_count *out)
{
    __int128 percent = target->in_percent ? s->used * 100 / s->requested : 0;
    out->percent = percent > INT32_MAX ? INT32_MAX : (int32_t)percent;
    out->average = (int64_t)(s->used / s->pods);
    return (double)(target->in_percent ? out->percent : out->average) / (double)target->value;
}

static bool is_tolerated(const struct replica_target *target, double ratio)
{
    return 1.0 - target->tolerance_down <= ratio && ratio <= 1.0 + target->tolerance_up;
}

static int32_t replicas_for(double ratio, int64_t pods)
{
    double replicas = ceil(ratio * (double)pods);
    return replicas > INT32_MAX ? INT32_MAX : replicas > 0 ? (int32_t)replicas : 0;
}

/* Returns the usage to assume for a pod without metrics when the other pods suggest scaling down. */
static int64_t busy(const struct replica_target *target, const struct replica *pod)
{
    if (!target->in_percent) return target->value;
    return (int64_t)((__int128)pod->request * (target->value > 100 ? target->value : 100) / 100);
}

/* Recomputes the replica count with conservative values for pods that are unready or have no metrics. Returns `current`
 * if that reverses the direction of scaling or brings the usage within the tolerance. */
static int32_t count_all(const struct replica_target *target, const struct replica *pods,
                         size_t count, int32_t current, double ratio, struct sums sums)
{
    struct replica_count ignored;
    for (size_t i = 0; i < count; i++) {
        const struct replica *pod = &pods[i];
        if (pod->state == REPLICA_MISSING && ratio < 1.0)
            sums_add(&sums, busy(target, pod), pod->request);
        else if (ratio > 1.0 && (pod->state == REPLICA_MISSING || pod->state == REPLICA_UNREADY))
            sums_add(&sums, 0, pod->request);
    }
    double all = sums_ratio(&sums, target, &ignored);
    int32_t replicas = replicas_for(all, sums.pods);
    bool turned = (ratio < 1.0 && all > 1.0) || (ratio > 1.0 && all < 1.0) ||
                  (all < 1.0 && replicas > current) || (all > 1.0 && replicas < current);
    return turned || is_tolerated(target, all) ? current : replicas;
}

const char *replica_count(const struct replica_target *target, const struct replica *pods,
                          size_t count, int32_t current, struct replica_count *out)
{
    struct sums sums = {0};
    bool unready = false, missing = false;
    if (!count) return "no pods returned by selector while calculating replica count";
    for (size_t i = 0; i < count; i++) {
        if (pods[i].state == REPLICA_MEASURED) sums_add(&sums, pods[i].used, pods[i].request);
        unready |= pods[i].state == REPLICA_UNREADY;
        missing |= pods[i].state == REPLICA_MISSING;
    }
    if (!sums.pods) return "did not receive metrics for targeted pods (pods might be unready)";
    if (target->in_percent && !sums.requested) return "no metrics returned matched known pods";
    double ratio = sums_ratio(&sums, target, out);
    if (missing || (unready && ratio > 1.0))
        out->replicas = count_all(target, pods, count, current, ratio, sums);
    else
        out->replicas = is_tolerated(target, ratio) ? current : replicas_for(ratio, sums.pods);
    return NULL;
}

int32_t replica_count_of_total(const struct replica_target *target, bool each, int64_t value,
                               int32_t current, size_t ready)
{
    double ratio = (double)value / (double)target->value;
    if (!current) return replicas_for(ratio, 1);
    if (is_tolerated(target, each ? ratio / current : ratio)) return current;
    /* Work that waits for pods that are not ready yet is no reason to scale to zero. */
    if (!each && !ready) return value > 0;
    return replicas_for(ratio, each ? 1 : (int64_t)ready);
}
