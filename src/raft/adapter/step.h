/* The state of the adapter for libraft 0.22. That version is a pure state machine: raft_step takes an event and returns
 * what to store and send. It also emulates the callbacks of 0.15, but that emulation is of no use here. It completes
 * requests only through libraft's own I/O backends, and it hides the log, whose payloads Logship must release.
 *
 *   step.c            starts the server, passes events to libraft, and applies committed entries
 *   step_log.c        holds the entries, and writes them to disk
 *   step_messages.c   sends and receives messages
 *   step_snapshot.c   takes and installs snapshots
 *   step_layout.c     verifies the declaration of struct raft_progress
 *
 * Include libraft_internal.h instead of this header. */
#pragma once

#include "base/list.h"
#include "raft/adapter/libraft.h"

#include <limits.h>

/* The value of a time in struct raft_progress until the event has happened. */
#define STEP_NEVER ULLONG_MAX

/* libraft's header leaves this type incomplete, so step_check_layout compares this declaration with the library. */
struct raft_progress {
    unsigned short state, unused[3];
    raft_index next_index, match_index;
    raft_time last_send, last_receive;
    raft_index snapshot_index;
    raft_time snapshot_send;
};

/* The entries in memory. libraft itself remembers only their terms. Each payload has its own allocation. */
struct step_log {
    struct raft_entry *entries;
    size_t count, capacity;
    uint64_t offset;    /* The index before that of the first entry. */
    struct list writes; /* The outstanding appends, oldest first. */
};

struct libraft {
    struct raft raft;
    struct raft_io *io;
    struct raft_fsm *fsm;
    bool is_running;
    struct step_log log;
    /* libraft's own commit index may be ahead of this master's disk, but the application reads applied entries from
     * there. This index therefore follows it only as far as the entries are stored. */
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t configuration_index; /* The index of the last applied configuration entry. */
    struct list requests;         /* The leader's unapplied requests, in the order of the log. */
    uint64_t leads_since_ms;
    /* The index of the barrier that libraft appended when it won the election, until a request claims it. */
    uint64_t unclaimed_barrier;
    unsigned snapshot_threshold, snapshot_trailing;
    bool is_storing_snapshot;
};

/* --- step.c --- */
/* Passes the event to libraft, carries out its instructions, and applies the newly committed entries. */
int step_event(struct libraft *r, struct raft_event *event);

/* --- step_log.c --- */
/* Adds the entry to the log in memory, which takes ownership of its payload. */
void step_log_push(struct step_log *log, const struct raft_entry *entry);
/* Replaces the log from `index` on with these entries, in memory and on disk. It takes ownership of their batch. */
void step_log_write(struct libraft *r, uint64_t index, const struct raft_entry *entries,
                    unsigned n);
/* Drops the entries up to `index` from memory. */
void step_log_compact(struct step_log *log, uint64_t index);
/* Drops all entries from memory. The log then continues after `index`. */
void step_log_reset(struct step_log *log, uint64_t index);

/* --- step_messages.c --- */
/* Sends one of the messages that `cause` made libraft produce. */
void step_send(struct libraft *r, struct raft_message m, const struct raft_event *cause);
void step_receive(struct raft_io *io, struct raft_message *m);

/* --- step_snapshot.c --- */
void step_snapshot_take_if_due(struct libraft *r);
/* Replaces the log and the state with a received snapshot, and takes ownership of its configuration and data. */
void step_snapshot_install(struct libraft *r, const struct raft_snapshot_metadata *metadata,
                           struct raft_buffer data);
/* Frees the snapshot's configuration and buffers, but not the struct itself. */
void step_snapshot_close(struct raft_snapshot *snapshot);

/* --- step_layout.c --- */
/* Fails if the library's struct raft_progress differs from the declaration above. */
int step_check_layout(struct error *err);
