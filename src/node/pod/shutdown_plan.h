/* Decides the stages of a graceful node shutdown, following the kubelet: regular pods terminate first, and critical
 * pods last. It does no I/O, and the caller passes in the monotonic time. */
#pragma once

#include "base/error.h"

#include <stdint.h>

/* The kubelet's status.reason for a pod that a shutdown has terminated. */
#define SHUTDOWN_POD_REASON "Terminated"

struct shutdown_periods {
    unsigned total_ms;    /* The limit for the whole shutdown, or 0 if pods are not terminated. */
    unsigned critical_ms; /* The part of total_ms that is set aside for critical pods. */
};
/* Parses --shutdown-grace-period and --shutdown-grace-period-critical-pods, either of which may be NULL. The total
 * defaults to 30 seconds if `on_by_default` is set and to 0 otherwise, and critical pods get a third of it. */
MUST_CHECK int shutdown_periods_parse(const char *total, const char *critical, bool on_by_default,
                                      struct shutdown_periods *out, struct error *err);

enum shutdown_stage {
    SHUTDOWN_NONE,
    /* The node and its regular pods are reported as not ready, but still serve until other nodes have stopped sending
     * them requests. */
    SHUTDOWN_WITHDRAW,
    SHUTDOWN_REGULAR,
    SHUTDOWN_CRITICAL,
    SHUTDOWN_REPORT, /* The pods' final statuses are on their way to the masters. */
    SHUTDOWN_DONE,
};

struct shutdown_plan {
    struct shutdown_periods periods;
    enum shutdown_stage stage;
    uint64_t began_ms, stage_end_ms;
};
/* The numbers of pods that have not finished terminating. */
struct shutdown_pods {
    unsigned regular, critical;
};
/* Moves to the next stage if the current one is complete or out of time, and returns whether it did. The first call
 * starts the shutdown. */
bool shutdown_plan_advance(struct shutdown_plan *plan, struct shutdown_pods left, uint64_t now_ms);
/* Returns the grace period for a pod that the current stage terminates, given the one in its spec. */
unsigned shutdown_plan_grace_ms(const struct shutdown_plan *plan, unsigned spec_grace_ms,
                                uint64_t now_ms);
