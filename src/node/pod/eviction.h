/* Node-pressure eviction by the kubelet's rules: decides when a node is low on memory, disk space or process IDs, and
 * which pod it should evict. It does no I/O.
 *
 * Each pressure is reported as a node condition. It lasts for five minutes after the shortage has ended, so that the
 * scheduler does not send new pods immediately. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <stddef.h>
#include <stdint.h>

enum { PRESSURE_HOLD_MS = 5 * 60 * 1000 };
/* Pods with at least this priority are critical, such as those of the class system-cluster-critical. */
enum { POD_CRITICAL_PRIORITY = 2000000000 };

enum eviction_signal {
    SIGNAL_MEMORY,
    SIGNAL_DISK,       /* Free space on the file system of the node's directory. */
    SIGNAL_INODES,     /* Free inodes on the file system of the node's directory. */
    SIGNAL_IMAGE_DISK, /* Free space on the file system that stores images. */
    SIGNAL_PROCESSES,
    SIGNALS
};
enum pressure { PRESSURE_MEMORY, PRESSURE_DISK, PRESSURE_PROCESSES, PRESSURES };

/* The eviction thresholds. The node is low on a resource when less than its threshold is available. */
struct eviction_limits {
    struct {
        int64_t amount;
        /* The threshold as a percentage of the capacity. It applies if `amount` is 0. */
        unsigned percent;
    } below[SIGNALS];
};
/* Parses eviction thresholds in the kubelet's syntax, such as "memory.available<100Mi,nodefs.available<10%". A signal
 * that `text` does not mention gets no threshold. If `text` is NULL, the kubelet's defaults apply. */
MUST_CHECK int eviction_limits_parse(const char *text, struct eviction_limits *out,
                                     struct error *err);
/* Returns the kubelet's name for the signal, such as "memory.available". */
const char *eviction_signal_name(enum eviction_signal signal);
/* Returns the signal's threshold as an amount, for a resource with this capacity. */
int64_t eviction_threshold(const struct eviction_limits *limits, enum eviction_signal signal,
                           int64_t capacity);

struct machine_state {
    /* The available and total amount of each resource. A capacity of 0 means unknown, and never counts as a
     * shortage. */
    int64_t available[SIGNALS], capacity[SIGNALS];
};

struct pressures {
    /* The time of the last shortage for each pressure, or 0 if there was none. */
    uint64_t seen_ms[PRESSURES];
};
/* Records the current shortages in `p`. Returns the first signal that is below its threshold, or SIGNALS if none is. */
enum eviction_signal pressures_update(struct pressures *p, const struct eviction_limits *limits,
                                      const struct machine_state *now, uint64_t now_ms);
bool pressure_holds(const struct pressures *p, enum pressure which, uint64_t now_ms);

struct eviction_candidate {
    int64_t priority;
    /* The pod's usage and request of the resource that the node is low on. */
    int64_t used, requested;
};
/* Returns the index of the pod to evict. Pods that use more than they requested come first; ties are broken by the
 * lowest priority, then by the largest excess. Critical pods are never evicted. Returns -1 if no pod qualifies. */
int eviction_choose(const struct eviction_candidate *list, size_t count);
/* Returns the name of the signal's resource for the eviction message, such as "memory", "ephemeral-storage" or
 * "pids". */
const char *eviction_resource(enum eviction_signal signal);
/* Returns the message for a pod that is evicted because of this signal. The caller frees it with mem_free. */
char *eviction_message(enum eviction_signal signal, const struct eviction_candidate *pod);
