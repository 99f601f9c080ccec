/* A back end of Kubernetes' audit log with a thread of its own. What it cannot deliver waits in bounded memory and is
 * tried again; events beyond that are lost, and counted. */
#ifndef LOGSHIP_MASTER_AUDIT_AUDIT_WORKER_H
#define LOGSHIP_MASTER_AUDIT_AUDIT_WORKER_H

#include "api/audit/audit_trail.h"
#include "base/error.h"
#include "master/audit/audit_queue.h"

enum { AUDIT_PROBLEM_TEXT = sizeof((struct error *)0)->text };

struct audit_worker {
    struct audit_backend backend;
    struct audit_queue queue;
    size_t gather_events; /* are delivered at once, if they come within gather_ms */
    unsigned gather_ms;
    unsigned retry_max_ms; /* between two attempts; they begin with a second */
    /* Delivers the lines from *at on, and advances *at. Not 0: what is left is tried again. */
    int (*deliver)(struct audit_worker *w, struct str lines, size_t *at, struct error *err);
    pthread_t thread;
    pthread_mutex_t lock;             /* of the following */
    char problem[AUDIT_PROBLEM_TEXT]; /* why events wait, or "" */
    char refusal[AUDIT_PROBLEM_TEXT]; /* why the last batch was refused for good, or "" */
    atomic_ullong lost;               /* since the start */
    atomic_bool overflows;            /* the loss of the events that do not fit has been logged */
    /* For audit_worker_check: the losses that it no longer reports, those that it has seen, and when. */
    unsigned long long lost_before, lost_seen;
    uint64_t lost_seen_ms;
};

/* With the fields above `thread`, and the limits of the queue. */
void audit_worker_start(struct audit_worker *w, size_t bytes_max, size_t events_max);
/* Delivers what is left, for some seconds at most. The thread may go on, so the memory stays. */
void audit_worker_stop(struct audit_worker *w);
/* For `deliver`: the receiver has refused so many events for good, for this reason. */
void audit_worker_refused(struct audit_worker *w, size_t events, const char *reason);
/* For `deliver`: the receiver has accepted a batch. */
void audit_worker_accepted(struct audit_worker *w);

struct audit_health {
    char problem[AUDIT_PROBLEM_TEXT]; /* why it does not deliver now, or "" */
    unsigned long long lost;          /* since it last worked well */
};
/* A loss is reported while its cause lasts, and for at least ten seconds. Always call this on the same thread. */
void audit_worker_check(struct audit_worker *w, uint64_t now_ms, struct audit_health *out);

size_t audit_count_lines(struct str lines);

#endif
