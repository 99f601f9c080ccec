/* A queue of audit events for a backend that may be slow or failing. Edge threads add events, one line each, and never
 * wait for the backend. A single backend thread takes them out. The queue rejects events that exceed its limits, so its
 * memory is bounded. */
#pragma once

#include "base/buf.h"

#include <pthread.h>

/* A batch is complete once its events have this size, however few they are. */
enum { AUDIT_BATCH_BYTES = 8 << 20 };

struct audit_queue {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct buf lines; /* The events that the backend has not taken yet. */
    /* The totals that count against the limits. They include events that were taken but are not done yet. */
    size_t bytes, events;
    size_t waiting; /* The number of events in `lines`. */
    size_t bytes_max, events_max;
    /* The backend thread is asleep until `wanted` events are waiting or the queue is closed. */
    bool sleeps;
    size_t wanted;
    bool closing;
    bool hurries; /* The next wait with a time limit ends at once. */
};

void audit_queue_init(struct audit_queue *q, size_t bytes_max, size_t events_max);
/* Changes the limit, and cuts the backend's current or next delay short, so that it sees its new settings. */
void audit_queue_change(struct audit_queue *q, size_t events_max);
/* Adds one event. Returns false, and drops the event, if the queue is full. */
bool audit_queue_put(struct audit_queue *q, struct str line);
/* Waits for the first event, and then for up to `gather_ms` until `wanted` events have accumulated. Moves all waiting
 * events into `lines`, which must be empty, and returns their number. Returns 0 if the queue is closed and empty. */
size_t audit_queue_take(struct audit_queue *q, size_t wanted, unsigned gather_ms,
                        struct buf *lines);
/* Releases the capacity of events that audit_queue_take returned, once the backend has finished with them. */
void audit_queue_done(struct audit_queue *q, size_t events, size_t bytes);
/* Sleeps for `ms`, or until audit_queue_close is called. Returns false if the queue is closed. */
bool audit_queue_pause(struct audit_queue *q, unsigned ms);
void audit_queue_close(struct audit_queue *q);
