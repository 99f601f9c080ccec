/* The state that all connections on one event loop share: read buffers, spare write buffers, and the list of "dirty"
 * connections, which have work to do at the end of the current loop iteration. Because the buffers are shared, an idle
 * connection owns almost no memory. This header is internal to src/net/conn.
 *
 * The state is created for the first user of a loop and freed after the last one. Any thread may call conn_loop_get.
 * All other functions must be called on the loop's thread. */
#pragma once

#include "base/buf.h"
#include "base/list.h"

#include <uv.h>

enum {
    CONN_LOOP_READ = 64 * 1024,  /* The buffer size for one read(2). */
    CONN_LOOP_PLAIN = 16 * 1024, /* The maximum plaintext size of one TLS record. */
};

struct conn_loop {
    uv_loop_t *uv;
    unsigned users;
    struct list link;  /* Links this struct into the process-wide list of loops. */
    struct list dirty; /* The connections that need a call of conn_run. */
    uv_prepare_t prepare;
    uv_check_t check;
    /* Keeps the loop from blocking in poll while connections are still dirty. */
    uv_idle_t idle;
    unsigned open_handles;
    struct buf spare[64];
    unsigned spare_count;
    size_t spare_bytes;
    char read[CONN_LOOP_READ];
    char plain[CONN_LOOP_PLAIN];
};

/* Returns the shared state of `loop`, creating it if necessary. The caller releases it with conn_loop_put. */
struct conn_loop *conn_loop_get(uv_loop_t *loop);
void conn_loop_ref(struct conn_loop *cl);
/* Releases a reference, and frees the state if it was the last one. */
void conn_loop_put(struct conn_loop *cl);
/* Calls conn_run for each dirty connection. If that takes too long, the rest stay dirty for the next call. */
void conn_loop_flush(struct conn_loop *cl);
/* Gives the memory of a spare buffer, if there is one, to `b`, which must not have any memory yet. */
void conn_loop_lend_buffer(struct conn_loop *cl, struct buf *b);
/* Empties `b` and takes its memory. The memory is wiped and kept as a spare, or freed if it exceeds the limits for
 * spares. */
void conn_loop_reclaim_buffer(struct conn_loop *cl, struct buf *b);
