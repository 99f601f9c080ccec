/* The only way to libraft's state. `struct raft` is hidden behind this header, because its fields are private and
 * differ between versions (docs/internals/libraft.md). tests/tidy.py keeps it out of all other directories.
 *
 * With every version, the adapter calls a raft_io and a raft_fsm, and passes its tick and receive functions to
 * raft_io.start. Version 0.15 does that itself (callbacks.c). Version 0.22 is a pure state machine, which step.c
 * drives. The functions are not reentrant, and only the core thread may call them. */
#pragma once

#include "base/error.h"

#include <raft.h>
#include <stdint.h>

/* The build accepts only versions 0.15.0 and 0.22.1, and the header of 0.15.0 has no version number. */
#ifdef RAFT_VERSION_MINOR
#define LIBRAFT_MINOR RAFT_VERSION_MINOR
#else
#define LIBRAFT_MINOR              15
#define RAFT_APPEND_ENTRIES        RAFT_IO_APPEND_ENTRIES
#define RAFT_APPEND_ENTRIES_RESULT RAFT_IO_APPEND_ENTRIES_RESULT
#define RAFT_REQUEST_VOTE          RAFT_IO_REQUEST_VOTE
#define RAFT_REQUEST_VOTE_RESULT   RAFT_IO_REQUEST_VOTE_RESULT
#define RAFT_INSTALL_SNAPSHOT      RAFT_IO_INSTALL_SNAPSHOT
#define RAFT_TIMEOUT_NOW           RAFT_IO_TIMEOUT_NOW
#endif

struct libraft;

/* --- Lifecycle --- */

struct libraft_options {
    struct raft_io *io;
    struct raft_fsm *fsm;
    uint64_t id;
    const char *address;
    unsigned heartbeat_ms, election_ms, install_ms;
};

/* Creates a server that uses pre-votes and allocates its memory through base/mem.h. */
int libraft_open(struct libraft **out, const struct libraft_options *o, struct error *err);
/* Loads the stored state. If this server is the only voter, it becomes the leader. Returns one of libraft's codes. */
int libraft_start(struct libraft *r);
/* Fails the outstanding requests and calls raft_io.close. Call libraft_free after the callback of that call. */
void libraft_close(struct libraft *r);
void libraft_free(struct libraft *r);
/* Returns why the server became RAFT_UNAVAILABLE. */
const char *libraft_error(struct libraft *r);

/* --- Requests, which return one of libraft's codes --- */

/* Appends a command. On success, libraft owns the payload and req->index is the entry's index. */
int libraft_apply(struct libraft *r, struct raft_apply *req, const struct raft_buffer *payload,
                  raft_apply_cb cb);
int libraft_barrier(struct libraft *r, struct raft_barrier *req, raft_barrier_cb cb);
/* Logship never makes these two requests. The simulation makes them to test guards S5 and S8. */
int libraft_transfer_leadership(struct libraft *r, uint64_t to);
int libraft_demote(struct libraft *r, uint64_t id);

/* --- Terms and elections --- */

/* Returns RAFT_FOLLOWER, RAFT_CANDIDATE or RAFT_LEADER, or RAFT_UNAVAILABLE if the server is not running. */
unsigned short libraft_state(const struct libraft *r);
uint64_t libraft_current_term(const struct libraft *r);
uint64_t libraft_vote(const struct libraft *r);
/* Tells libraft about a term and a vote that the caller has already stored. */
void libraft_set_hard_state(struct libraft *r, uint64_t term, uint64_t vote);
/* Returns the leader's ID, or 0 if it is unknown. */
uint64_t libraft_leader(const struct libraft *r);
/* Makes a follower forget its leader. */
void libraft_forget_leader(struct libraft *r);
/* Returns whether this server is a candidate that has won its pre-vote and is requesting real votes. */
bool libraft_requests_votes(const struct libraft *r);
/* Makes the election timer of a follower or candidate expire at this time. */
void libraft_set_election_time(struct libraft *r, uint64_t at_ms);
/* Restarts the election timer of a follower or candidate. */
void libraft_restart_election_timer(struct libraft *r, uint64_t now_ms);
/* Takes `ms` off the time for which this server has been waiting for its leader, or as a leader for its followers. */
void libraft_discount_time(struct libraft *r, uint64_t ms, uint64_t now_ms);
/* Returns whether this server is a follower whose election timer has expired. */
bool libraft_election_is_due(const struct libraft *r, uint64_t now_ms);
struct raft_request_vote_result libraft_vote_result(uint64_t term, bool granted, bool is_pre_vote);
bool libraft_is_pre_vote_result(const struct raft_request_vote_result *result);

/* --- The log --- */

/* The commit index never decreases, and never exceeds the stored index except during the install of a snapshot. */
uint64_t libraft_commit_index(const struct libraft *r);
/* Tells a leader that a stored entry was committed in an earlier term. It is applied after the next write. */
void libraft_learn_commit(struct libraft *r, uint64_t index);
uint64_t libraft_applied_index(const struct libraft *r);
/* Returns the last index on disk, or 0 while a snapshot is being installed. */
uint64_t libraft_stored_index(const struct libraft *r);
uint64_t libraft_last_index(const struct libraft *r);
/* Returns the index of the last entry that is no longer in memory. */
uint64_t libraft_compacted_index(const struct libraft *r);
/* Returns the entry, or NULL if it is not in memory. Its payload is NULL if it has been released. */
const struct raft_entry *libraft_entry(const struct libraft *r, uint64_t index);
/* Returns the entry's term, or 0 if the entry is neither in memory nor the last entry of libraft's snapshot. */
uint64_t libraft_term(const struct libraft *r, uint64_t index);
/* Frees the payload of an entry that is in memory, if it is a command. No request of libraft may hold the entry. */
void libraft_release_payload(struct libraft *r, uint64_t index);

/* --- Snapshots --- */

uint64_t libraft_snapshot_index(const struct libraft *r);
/* Returns whether a snapshot is being taken or installed. */
bool libraft_is_storing_snapshot(const struct libraft *r);
/* Sets the number of applied entries after which a snapshot is taken. */
void libraft_set_snapshot_threshold(struct libraft *r, unsigned entries);
/* Sets the number of entries before a snapshot that stay in memory. It must not be 0. */
void libraft_set_snapshot_trailing(struct libraft *r, unsigned entries);
/* Passes an InstallSnapshot message to `recv`, so that the snapshot replaces the log even if the local entry at its
 * index has a newer term (guard S7). */
void libraft_force_snapshot(struct libraft *r, raft_io_recv_cb recv, struct raft_message *m);

/* --- The configuration --- */

const struct raft_configuration *libraft_configuration(const struct libraft *r);
unsigned libraft_voters(const struct libraft *r);
bool libraft_is_voter(const struct libraft *r, uint64_t id);
/* Changes the role of a server, if the configuration has it. */
void libraft_set_role(struct libraft *r, uint64_t id, int role);
/* Replaces the configuration without a log entry, and takes ownership of `conf`. A leader keeps its replication
 * progress for the servers whose bit (1 << ID) is set in `kept`, and probes the others. */
void libraft_set_configuration(struct libraft *r, struct raft_configuration *conf, uint64_t kept);

/* --- A leader's replication progress. Without progress for server `id`, these functions do nothing. --- */

struct libraft_progress {
    bool exists; /* This server leads, and its configuration has the server. */
    bool is_sending_snapshot;
    uint64_t next_index, match_index;
};

struct libraft_progress libraft_progress(const struct libraft *r, uint64_t id);
void libraft_set_next_index(struct libraft *r, uint64_t id, uint64_t index);
/* Counts the server as reachable when the leader next checks whether it must step down. */
void libraft_note_contact(struct libraft *r, uint64_t id, uint64_t now_ms);
/* Makes the next heartbeat for the server due immediately. */
void libraft_send_soon(struct libraft *r, uint64_t id);
/* Stops sending entries or a snapshot, and probes the server's log from the end of the leader's. */
void libraft_probe_from_end(struct libraft *r, uint64_t id);
/* Works like libraft_probe_from_end, and also forgets all responses of the server. */
void libraft_forget_progress(struct libraft *r, uint64_t id);
