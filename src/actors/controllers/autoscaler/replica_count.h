/* Computes the replica count that one metric recommends from the usage of the pods, using the same algorithm as
 * Kubernetes. It does no I/O.
 *
 * Pods without metrics must not cause scaling in either direction. They count as fully busy if the available metrics
 * suggest scaling down, and as idle if they suggest scaling up. Amounts are in thousandths of the resource's unit
 * (cores or bytes). */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum replica_state {
    REPLICA_IGNORED, /* The pod has failed or is being deleted. */
    REPLICA_UNREADY, /* The pod is starting, so its usage does not reflect the load. */
    REPLICA_MISSING, /* The pod is running but has no metrics. */
    REPLICA_MEASURED,
};
struct replica {
    enum replica_state state;
    int64_t used;    /* The pod's usage, which is valid only for REPLICA_MEASURED. */
    int64_t request; /* The pod's request, which is needed only for a utilization target. */
};

/* The inputs from which replica_state classifies a pod. Times are in Unix milliseconds. */
struct replica_info {
    bool is_gone;        /* The pod has failed or is being deleted. */
    bool is_pending;     /* The pod's phase is Pending. */
    bool is_measured;    /* The pod has metrics. */
    bool has_condition;  /* The pod has a Ready condition and a start time. */
    bool is_unready;     /* The Ready condition is False. */
    int64_t started_ms;  /* The pod's status.startTime. */
    int64_t changed_ms;  /* The last transition time of the Ready condition. */
    int64_t measured_ms; /* The end of the interval that the metrics cover. */
    int64_t window_ms;   /* The length of the interval that the metrics cover. */
};
/* Classifies a pod. Set `of_cpu` for a CPU metric; pods that are still starting are then treated as unready, because
 * they use more CPU during startup than later. */
enum replica_state replica_state(const struct replica_info *pod, bool of_cpu, int64_t now_ms);

struct replica_target {
    /* True if `value` is a percentage of the requests, and false if it is an absolute amount. */
    bool in_percent;
    int64_t value;
    /* A tolerance of 0.1 prevents scaling while the usage is within 10% of the target. */
    double tolerance_up, tolerance_down;
};
struct replica_count {
    int32_t replicas;
    /* The usage as a percentage of the requests, if the target is a percentage. */
    int32_t percent;
    int64_t average; /* The average usage per pod. */
};
/* Computes the recommended replica count. Returns NULL on success, or the Kubernetes error message that says why no
 * count can be computed. */
const char *replica_count(const struct replica_target *target, const struct replica *pods,
                          size_t count, int32_t current, struct replica_count *out);
/* Returns the recommended replica count for a metric that has one value for all pods together, such as a queue length.
 * If `each` is true, the target is an amount per current replica. Otherwise the target applies to the value itself, and
 * the ratio of value to target scales the number of `ready` pods. */
int32_t replica_count_of_total(const struct replica_target *target, bool each, int64_t value,
                               int32_t current, size_t ready);
