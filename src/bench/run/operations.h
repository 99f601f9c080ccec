/* The state of a measureOperations step. run_operations.c decides when operations start and measures them, and
 * operations.c has their requests and watches. Each write sets one field to a unique timestamp, by which the watches
 * recognize it. */
#pragma once

#include "bench/run/run_internal.h"

/* A client has its own object, and one operation at a time. */
struct operation_client {
    struct list link;
    struct buf path, object, timestamp;
    uint64_t index;   /* The position of its operation in the series. */
    uint64_t awaited; /* The operation awaits one response, and an event from each watch. */
    uint64_t created, removed; /* The numbers of its pods, in the operations schedule and scale. */
    bool *shown;               /* Whether each watch has shown the operation. */
};

struct operations {
    struct run *run;
    const struct plan_step *step;
    struct operation_client *clients;
    struct list idle; /* The clients without an operation, in the order in which they finished. */
    struct map by_timestamp; /* The other clients. */
    int64_t timestamp_us;    /* The latest timestamp. */
    struct operation_watch *watches;
    size_t watch_count;
    struct buf starting; /* In the operation scale, the name of the pod that is not ready yet. */
    char *mark;          /* The JSON text that precedes the field's value. */
    /* The remaining fields describe the series that is running. */
    struct api_job job;
    uint64_t start_ns, progress_ns, finished, response_bytes;
    uint64_t interval_ns; /* The time between two operations at a fixed rate, or 0. */
    double *latency_ms,
        *late_ms;   /* The times from when each operation was due until its end and its start. */
    double least_s; /* The series goes on for this long, even beyond its count. */
    uv_poll_t timer;
    int timer_fd;
};

/* Reads the clients' objects and opens the watches. The caller must call operations_close even if this fails. */
MUST_CHECK int operations_open(struct operations *o);
void operations_close(struct operations *o);
/* Prepares the deletion of the client's oldest pod. Returns false if it has none. */
bool operation_remove_pod(struct operations *o, struct operation_client *c, struct api_task *t);
/* Prepares the request of a client's next operation. */
void operation_request(struct operations *o, struct operation_client *c, struct api_task *t);
MUST_CHECK int operation_read_response(struct operations *o, struct operation_client *c,
                                       const struct api_task *t);
/* Records the response or a watch's event. The last of them finishes the operation. */
void operation_confirm(struct operations *o, struct operation_client *c);
