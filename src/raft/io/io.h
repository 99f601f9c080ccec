/* The implementation of struct raft_io, the functions that libraft calls for its log, hard state, snapshots, messages,
 * time and randomness. They use the store, the disk and the network from the quorum's options.
 *
 * A submitted write never fails (store/disk.h), and a message that cannot be sent is reported in a later iteration of
 * the event loop. libraft's error paths, which are broken, are therefore never taken. */
#pragma once

#include "raft/state/quorum_state.h"

void io_fill(struct quorum *q);
/* Stores a new term that no vote has followed. It must be called before libraft sends or writes anything, and when a
 * call into libraft ends. */
void io_store_term(struct quorum *q);
/* Returns a record in the form in which libraft holds it. The caller frees the payload with raft_free. */
struct raft_entry io_entry_of(const struct record *r);

/* --- io_send.c --- */
/* Cancels every send request that libraft is waiting for. */
void io_cancel_sends(struct quorum *q);
/* Fails the send requests that the network has not completed for five election timeouts. */
void io_expire_sends(struct quorum *q);
/* Returns the lowest index that an outstanding send to the peer holds, or UINT64_MAX if there is none. */
uint64_t io_first_sent_index(const struct peer *peer);
int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
            raft_io_send_cb cb);

/* --- io_payloads.c --- */
/* Frees the payloads that are no longer needed in memory. It must be called before an event enters libraft, because
 * libraft holds the addresses of payloads during a call. */
void io_release_payloads(struct quorum *q);
/* Returns the last entry that must be sent from disk, because it was released or an erasure may have rewritten it. */
uint64_t io_last_on_disk_only(const struct quorum *q);
struct loaded_entries {
    struct raft_entry *items;
    unsigned count;
};
/* Reads at most `count` of the entries from disk, starting at index `first`, which must not be above released_index.
 * If not even the first one is readable, the result is empty and has_unreadable_entry is set. */
struct loaded_entries io_load_payloads(struct quorum *q, uint64_t first,
                                       const struct raft_entry *entries, unsigned count);
void loaded_entries_free(struct loaded_entries *loaded);

/* --- io_append.c --- */
int io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
              unsigned n, raft_io_append_cb cb);
int io_truncate(struct raft_io *io, raft_index index);

/* --- io_snapshot.c --- */
/* Notifies libraft that the keyframe requested from the application has been written or has failed. */
void io_finish_keyframe(struct quorum *q, int status);
/* Returns libraft's descriptor for a keyframe, whose only data is the revision. Returns NULL if the keyframe's
 * configuration is damaged. */
struct raft_snapshot *io_snapshot_of(const struct keyframe_meta *meta, struct error *err);
int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);
int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
                    raft_io_snapshot_get_cb cb);

static inline struct quorum *io_quorum(const struct raft_io *io)
{
    return io->impl;
}

/* Works like quorum_net.send for an AppendEntries message, and may take the frame's memory (io_compress.c). */
void io_send_frame(struct quorum *q, struct peer *to, struct buf *frame, bool compresses,
                   void (*done)(void *arg, int status), void *arg);
