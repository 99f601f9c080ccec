/* The state of a keyframe that this follower is receiving, shared by install_target.c and install_deliver.c. */
#pragma once

#include "raft/snapshot/backfill.h"
#include "raft/snapshot/install.h"

enum target_state {
    TARGET_WORKING,  /* A disk job is running. */
    TARGET_FETCHING, /* The follower is requesting the log records before the keyframe. */
    TARGET_PULLING,  /* The follower is requesting a chunk of the keyframe. */
    TARGET_READY,    /* The keyframe is waiting until libraft can install it. */
};
enum target_step { STEP_STORE, STEP_OPEN, STEP_WRITE, STEP_FINISH };

struct keyframe_target {
    struct quorum *q;
    struct peer *from;
    enum target_state state;
    enum target_step step; /* What the disk job does, while the state is TARGET_WORKING. */
    bool closed;   /* The transfer was abandoned, and is freed when its disk job completes. */
    bool log_done; /* The log is complete up to the keyframe, or cannot be completed. */
    /* No more records will be requested, because the log already has the keyframe's last entry or the leader cannot
     * supply the records. */
    bool log_settled;
    bool received; /* The keyframe is complete in the store. */
    uint64_t term, stream, revision, index, index_term, size, conf_index;
    char *conf; /* The keyframe's configuration, in its wire encoding. */
    size_t conf_n;
    uint64_t offset;    /* The number of bytes received so far. */
    uint64_t heard_ms;  /* When the last frame from the leader arrived. */
    uint64_t pulled_ms; /* When the last request was sent to the leader. */
    struct backfill backfill;
    struct keyframe_incoming *in;
    struct disk_job job;
    struct error err;
    size_t n;
    char bytes[CHUNK_BYTES];
};

void install_target_free(struct keyframe_target *t);
/* Starts the next step, which is a request to the leader, a disk job, or the delivery to libraft. */
void install_target_next(struct quorum *q, struct keyframe_target *t);
/* Requests the next records or chunk from the leader. It also repeats a request whose response was lost. */
void install_target_send_request(struct quorum *q, struct keyframe_target *t);
