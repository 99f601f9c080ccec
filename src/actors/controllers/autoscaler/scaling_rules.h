/* How fast an autoscaler may follow its metrics: spec.behavior, minReplicas and maxReplicas. Pure.
 *
 * First the wish is stabilized: within its window, scaling down follows the highest wish and scaling
 * up the lowest. Then policies limit the step, by what was scaled within their periods. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_SCALING_RULES_H
#define LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_SCALING_RULES_H

#include "proto/codec/mp.h"

/* An entry of the history: when (by the monotonic clock), and how many replicas. */
struct scaling_point {
    uint64_t at_ms;
    int32_t replicas;
};
struct scaling_points { /* oldest first; zero: empty */
    struct scaling_point *at;
    size_t count, cap;
};
struct scaling_history {
    struct scaling_points recommendations; /* what the metrics asked for */
    struct scaling_points steps;           /* what was added, or taken away if negative */
};
void scaling_history_free(struct scaling_history *h);

struct scaling_rules {
    int32_t min, max;
    struct mp
        behavior; /* spec.behavior with its defaults, or MP_END: the rules before it existed */
};

/* For the conditions AbleToScale and ScalingLimited. */
struct scaling_reason {
    bool holds; /* it was stabilized, or limited */
    const char *reason, *message;
};
struct scaling_decision {
    int32_t replicas;
    struct scaling_reason stabilized, limited;
};

/* `recommendation`: what the metrics ask for now; it is remembered. The first call also remembers `current`,
 * so that a new leader does not scale down before a whole window has passed. */
struct scaling_decision scaling_decide(struct scaling_history *h, const struct scaling_rules *rules,
                                       int32_t current, int32_t recommendation, uint64_t now_ms);
/* The target was scaled. */
void scaling_done(struct scaling_history *h, int32_t from, int32_t to, uint64_t now_ms);

#endif
