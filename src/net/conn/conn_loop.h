/* What the connections of one event loop share: read buffers, spare write buffers, and the list of
 * connections with work for the end of this loop iteration. An idle connection therefore owns
 * almost no memory. Internal to src/net/conn.
 *
 * Created for the first user of a loop and freed with the last one. conn_loop_get may be called
 * from any thread, everything else only on the loop's own. */
#ifndef LOGSHIP_NET_CONN_CONN_LOOP_H
#define LOGSHIP_NET_CONN_CONN_LOOP_H

#include "base/buf.h"
#include "base/list.h"

#include <uv.h>

enum {
    CONN_LOOP_READ = 64 * 1024,  /* one read(2) */
    CONN_LOOP_PLAIN = 16 * 1024, /* one TLS record */
};

struct conn_loop {
    uv_loop_t *uv;
    unsigned users;
    struct list link;  /* among all loops */
    struct list dirty; /* connections to run */
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle; /* keeps the loop from sleeping while connections are still dirty */
    unsigned open_handles;
    struct buf spare[64];
    unsigned spare_count;
    size_t spare_bytes;
    char read[CONN_LOOP_READ];
    char plain[CONN_LOOP_PLAIN];
};

struct conn_loop *conn_loop_get(uv_loop_t *loop); /* takes a reference */
void conn_loop_ref(struct conn_loop *cl);
void conn_loop_put(struct conn_loop *cl); /* drops a reference */
/* Runs the dirty connections. */
void conn_loop_flush(struct conn_loop *cl);
/* Gives a spare buffer's memory to an empty buffer, if there is one. */
void conn_loop_lend_buffer(struct conn_loop *cl, struct buf *b);
/* Empties the buffer and keeps its memory as a spare, unless it is too large. */
void conn_loop_reclaim_buffer(struct conn_loop *cl, struct buf *b);

#endif
