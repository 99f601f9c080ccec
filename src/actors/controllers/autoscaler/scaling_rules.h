/* Applies spec.behavior, minReplicas and maxReplicas of a HorizontalPodAutoscaler, which limit how fast and how far it
 * follows its metrics. It does no I/O.
 *
 * The recommendation is stabilized first: scaling down uses the highest recommendation within its stabilization window,
 * and scaling up uses the lowest. The scaling policies then limit the size of the step, taking into account the scaling
 * that was already done within their periods. */
#pragma once

#include "proto/codec/mp.h"

/* One entry of the scaling history, with a time from the monotonic clock and a number of replicas. */
struct scaling_point {
    uint64_t at_ms;
    int32_t replicas;
};
struct scaling_points { /* A list of entries, oldest first. A zero-initialized list is empty. */
    struct scaling_point *at;
    size_t count, cap;
};
struct scaling_history {
    /* The replica counts that the metrics recommended. */
    struct scaling_points recommendations;
    /* The replicas added by each scaling step, negative for removals. */
    struct scaling_points steps;
};
void scaling_history_free(struct scaling_history *h);

struct scaling_rules {
    int32_t min, max;
    /* The HPA's spec.behavior with defaults applied. If it is MP_END, the rules from before Kubernetes had that field
     * apply. */
    struct mp behavior;
};

/* The reason and message for the condition AbleToScale or ScalingLimited. */
struct scaling_reason {
    bool holds; /* Stabilization or a limit changed the replica count. */
    const char *reason, *message;
};
struct scaling_decision {
    int32_t replicas;
    struct scaling_reason stabilized, limited;
};

/* Returns the replica count to scale to. `recommendation` is the count that the metrics currently recommend, and is
 * added to the history. The first call also records `current`, so that a new leader does not scale down before a whole
 * stabilization window has passed. */
struct scaling_decision scaling_decide(struct scaling_history *h, const struct scaling_rules *rules,
                                       int32_t current, int32_t recommendation, uint64_t now_ms);
/* Records in the history that the target was scaled. */
void scaling_done(struct scaling_history *h, int32_t from, int32_t to, uint64_t now_ms);
