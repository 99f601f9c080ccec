/* Decides when controllers delay their writes to combine them. They do so only under load, so that a small rollout in a
 * quiet cluster waits for no timer. All times are monotonic. */
#pragma once

#include <stdint.h>

struct system;

enum {
    /* The cluster is busy while its controllers, scheduler and nodes are more than PACE_BUSY_BURST events ahead of this
     * rate, and for at most half a second afterwards. Each PACE_EVENT_BYTES count as one more event. Clients do not
     * count, because delaying the controllers would not make their writes cheaper. */
    PACE_BUSY_EVENTS_PER_S = 400,
    PACE_BUSY_BURST = 200,
    PACE_EVENT_BYTES = 2048,
    /* The number of writes by which one object may be ahead of its interval. */
    PACE_OBJECT_BURST = 20,
    PACE_HOLD_MS = 250,
};

bool pace_is_busy(struct system *s, uint64_t now_ms);

/* Counts a write for one object, and returns the earliest time of its next write. It is up to `interval_ms` later if
 * the cluster is busy or the object has used up its burst, or else now. The caller keeps `*rested_ms`, which starts
 * as 0. It is the time from which the object has its whole burst again. */
uint64_t pace_next_write(struct system *s, uint64_t *rested_ms, uint32_t interval_ms,
                         uint64_t now_ms);

/* Returns whether a write that is about to be outdated, such as the status of a ReplicaSet whose pods are starting,
 * should wait until `*until_ms`. In a busy cluster, it waits for PACE_HOLD_MS from the first call. The caller sets
 * `*until_ms` to 0 to allow another wait. */
bool pace_holds(struct system *s, uint64_t *until_ms, uint64_t now_ms);
