/* A numeric summary of a Deployment and its ReplicaSets, from which the next step of a rollout is planned.
 *
 * rollout_plan decides the next size of each ReplicaSet. It does no I/O and plans one step at a time. The controller
 * applies that step, and plans again when the status of the ReplicaSets reflects it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct object;

struct rollout_set {
    struct object *object; /* The ReplicaSet, or NULL if it does not exist yet. */
    uint64_t age;          /* The log revision at which the ReplicaSet was created. */
    int64_t revision; /* The ReplicaSet's number in the rollout history, or 0 if it has none. */
    int64_t size;     /* The ReplicaSet's spec.replicas. */
    /* The output of the plan. `wanted` is the next size, and `resized` says that it must be written even if it equals
     * `size`. */
    int64_t wanted;
    bool resized;
    /* An upper bound on the number of pods and a lower bound on the number of available pods. The ReplicaSet's status
     * lags behind its pods, so these bounds hold whether or not it has acted on its latest size. */
    int64_t pods, available;
    /* The Deployment's spec.replicas when the ReplicaSet was last scaled, and the same number plus maxSurge. Each is -1
     * if unknown. */
    int64_t scaled_for, scaled_max;
};

struct rollout {
    int64_t replicas;           /* The Deployment's spec.replicas. */
    int64_t surge, unavailable; /* maxSurge and maxUnavailable, as numbers of pods. */
    bool recreate, paused;
    /* The current ReplicaSet cannot be created (halt.c), so the plan only scales the existing ones. */
    bool halted;
    bool observed; /* The status of every ReplicaSet reflects its latest generation. */
    /* The strategy is Recreate, and old ReplicaSets still have pods, which may be terminating. */
    bool old_pods;
    /* The old ReplicaSets, oldest first, followed by the current one. Most old ones without pods are left out. */
    struct rollout_set *sets;
    size_t count; /* The number of entries in `sets`, which is at least 1. */
    bool creates; /* Set by rollout_plan if the current ReplicaSet must be created. */
};

/* Returns the current ReplicaSet, which is the one with the Deployment's template. All others are called old. */
static inline struct rollout_set *rollout_current(const struct rollout *r)
{
    return &r->sets[r->count - 1];
}

void rollout_plan(struct rollout *r);
