/* From the usage of pods to the number of replicas that one metric asks for, as Kubernetes computes
 * it. Pure.
 *
 * Pods without figures must not cause a step in either direction: where few figures ask for fewer
 * replicas, such pods count as busy, and where they ask for more, as idle. Amounts are in
 * thousandths of the resource's unit (core, byte). */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_REPLICA_COUNT_H
#define LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_REPLICA_COUNT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum replica_state {
    REPLICA_IGNORED, /* failed, or being deleted */
    REPLICA_UNREADY, /* starting: its usage says nothing about the load */
    REPLICA_MISSING, /* runs, but there are no figures */
    REPLICA_MEASURED,
};
struct replica {
    enum replica_state state;
    int64_t used;    /* if measured */
    int64_t request; /* for targets in percent of it */
};

/* What the state of a pod follows from. Times are Unix milliseconds. */
struct replica_info {
    bool is_gone;        /* failed, or being deleted */
    bool is_pending;     /* its phase */
    bool is_measured;    /* there are figures */
    bool has_condition;  /* there is a Ready condition and a start time */
    bool is_unready;     /* the condition is False */
    int64_t started_ms;  /* status.startTime */
    int64_t changed_ms;  /* when the condition changed last */
    int64_t measured_ms; /* the end of the time that the figures are about */
    int64_t window_ms;   /* the length of that time */
};
/* of_cpu: for CPU, which pods need more of while they start than later. */
enum replica_state replica_state(const struct replica_info *pod, bool of_cpu, int64_t now_ms);

struct replica_target {
    bool in_percent; /* of the requests; else an amount for each pod */
    int64_t value;
    double tolerance_up, tolerance_down; /* 0.1: no step while usage is within 10 % of the target */
};
struct replica_count {
    int32_t replicas;
    int32_t percent; /* used of the requests, if the target is in percent */
    int64_t average; /* used by a pod */
};
/* NULL: done; else why no number can be told, in Kubernetes' words. */
const char *replica_count(const struct replica_target *target, const struct replica *pods,
                          size_t count, int32_t current, struct replica_count *out);
/* The same for one value of all pods together, such as the length of a queue. `each`: the target is an amount for
 * each of the current replicas; else it is for the value itself, which the `ready` pods bring about. */
int32_t replica_count_of_total(const struct replica_target *target, bool each, int64_t value,
                               int32_t current, size_t ready);

#endif
