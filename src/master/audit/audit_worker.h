/* The worker thread that is common to the backends for Kubernetes audit events. Events that it cannot deliver wait in a
 * bounded queue and are retried. Events that do not fit into the queue are dropped and counted. */
#pragma once

#include "api/audit/audit_trail.h"
#include "base/error.h"
#include "master/audit/audit_queue.h"

enum { AUDIT_PROBLEM_TEXT = sizeof((struct error *)0)->text };

struct audit_worker {
    struct audit_backend backend;
    struct audit_queue queue;
    /* The worker waits up to gather_ms for this many events, so that it can deliver them together. */
    size_t gather_events;
    unsigned gather_ms;
    /* The longest delay between two delivery attempts. The delay starts at one second and doubles. */
    unsigned retry_max_ms;
    /* Delivers the lines from offset *at onward, and advances *at. If it returns nonzero, the worker retries the
     * remaining lines later. */
    int (*deliver)(struct audit_worker *w, struct str lines, size_t *at, struct error *err);
    pthread_t thread;
    pthread_mutex_t lock;             /* Protects `problem` and `refusal`. */
    char problem[AUDIT_PROBLEM_TEXT]; /* The reason why delivery is currently failing, or "". */
    /* The reason why the last batch was permanently rejected, or "". */
    char refusal[AUDIT_PROBLEM_TEXT];
    atomic_ullong lost;    /* The number of events lost since the worker started. */
    atomic_bool overflows; /* The current queue overflow has already been logged. */
    /* The state of audit_worker_check: the number of losses that it no longer reports, the value of `lost` at its last
     * call, and the time when it last saw that value change. */
    unsigned long long lost_before, lost_seen;
    uint64_t lost_seen_ms;
    /* The monotonic time at which the running delivery began or last made progress, or 0 if none runs. */
    atomic_ullong busy_ms;
};

/* Starts the worker thread, with the given limits for its queue. The caller must first set backend.plugin, the gather
 * and retry settings, and `deliver`. */
void audit_worker_start(struct audit_worker *w, size_t bytes_max, size_t events_max);
/* Delivers the remaining events, waiting a few seconds at most. The thread may still be running afterwards, so the
 * worker is not freed. */
void audit_worker_stop(struct audit_worker *w);
/* Records that the receiver has permanently rejected this number of events. The `deliver` callback calls it. */
void audit_worker_refused(struct audit_worker *w, size_t events, const char *reason);
/* Records that the receiver has accepted a batch. The `deliver` callback calls it. */
void audit_worker_accepted(struct audit_worker *w);

struct audit_health {
    /* The reason why the backend is not delivering events, or "". */
    char problem[AUDIT_PROBLEM_TEXT];
    unsigned long long lost; /* The number of events lost since the backend was last healthy. */
};
/* Reports the health of the backend. A loss is reported while its cause lasts, and for at least ten seconds. Always
 * call this function on the same thread. */
void audit_worker_check(struct audit_worker *w, uint64_t now_ms, struct audit_health *out);

size_t audit_count_lines(struct str lines);
