/* Decides how many process IDs pods may use. Every thread takes one. It does no I/O.
 *
 * A fixed default would break workloads that need many threads. The limits therefore follow what the machine has left:
 * all pods together must leave some headroom for the system, and the largest pod as much again for the others. */
#pragma once

#include "node/pod/eviction.h"

/* The largest limit that the kernel accepts, and the value that stands for no limit. */
enum { PIDS_MAX = 4 * 1024 * 1024, PIDS_UNLIMITED = -1 };

struct pid_policy {
    int64_t reserved; /* The sum of `pid` in --system-reserved and --kube-reserved. */
    /* The limit of each pod, PIDS_UNLIMITED, or 0 for a limit that follows the machine. */
    int64_t pod_max;
    struct eviction_limits eviction;
};
/* Parses --pod-max-pids into the value for pid_policy.pod_max. `text` is NULL if the option is not given. */
MUST_CHECK int pid_limits_parse(const char *text, int64_t *pod_max, struct error *err);

struct pid_usage {
    int64_t capacity, used; /* The machine's process IDs, and how many of them are in use. */
    /* The capacity minus the reservations, which all pods on the machine share. */
    int64_t allocatable;
    int64_t pods;       /* The IDs that all pods on the machine use. */
    int64_t pods_limit; /* The limit that is in effect for all pods together, or PIDS_UNLIMITED. */
};

/* Returns the limit for all pods together. A limit in effect that is nearly right is kept, because every change runs a
 * command with systemd. */
int64_t pid_limits_of_all(const struct pid_policy *policy, const struct pid_usage *usage);

struct pid_pod {
    int64_t used, limit; /* The IDs that the pod uses, and its limit in effect or PIDS_UNLIMITED. */
    /* The pod has the most IDs of the node's pods. Only the others may use the headroom that is left for pods. */
    bool is_largest;
};
/* Returns the limit for a pod, and likewise keeps one that is nearly right. */
int64_t pid_limits_of_pod(const struct pid_policy *policy, const struct pid_usage *usage,
                          struct pid_pod pod);
/* Returns the value of the eviction signal pid.available. */
int64_t pid_limits_available(const struct pid_usage *usage);
/* Returns whether a pod that uses this many IDs is to blame for a shortage among the pods. Limits cannot prevent such a
 * shortage when several pods leak, because a pod that starts to leak looks like any other that grows. `evictable`
 * is the number of IDs of all pods that could be evicted, of which this pod is the largest. */
bool pid_limits_blames(const struct pid_policy *policy, const struct pid_usage *usage, int64_t used,
                       int64_t evictable);
