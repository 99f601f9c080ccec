/* Declarations shared by the files of the adapter.
 *
 *   libraft.c         reads and writes the fields that both versions have
 *   progress.c        changes the configuration and a leader's replication progress
 *   callbacks.c       implements the rest for version 0.15
 *   step*.c           implement the rest for version 0.22 (step.h) */
#pragma once

#include "base/mem.h"
#include "raft/adapter/libraft.h"

#if LIBRAFT_MINOR == 15
struct libraft {
    struct raft raft;
};
#else
#include "raft/adapter/step.h"
#endif

/* The values of raft_progress.state. */
enum { PROGRESS_PROBE, PROGRESS_PIPELINE, PROGRESS_SNAPSHOT };

/* Moves a time forward by `ms`, but not into the future. A time that is not in the past stays as it is. */
static inline uint64_t libraft_postpone(uint64_t time_ms, uint64_t ms, uint64_t now_ms)
{
    if (time_ms >= now_ms) return time_ms;
    return now_ms - time_ms > ms ? time_ms + ms : now_ms;
}

/* Initializes r->raft, without its timeouts. */
int libraft_init(struct libraft *r, const struct libraft_options *o, struct error *err);
/* Returns the progress of server `id`, or NULL if this server is not the leader or has no such peer. */
struct raft_progress *libraft_find_progress(const struct libraft *r, uint64_t id);
/* Returns the progress of a server that the leader has never sent to or heard from. */
struct raft_progress libraft_new_progress(const struct libraft *r);
/* Copies the configuration. The caller closes the copy. */
struct raft_configuration libraft_copy_configuration(const struct libraft *r);
