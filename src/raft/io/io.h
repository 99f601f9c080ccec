/* The implementation of struct raft_io, the functions that libraft calls for its log, hard state, snapshots, messages,
 * time and randomness. They use the store, the disk and the network from the quorum's options.
 *
 * A submitted write never fails (store/disk.h), and a message that cannot be sent is reported in a later iteration of
 * the event loop. libraft's error paths, which are broken, are therefore never taken. */
#ifndef LOGSHIP_RAFT_IO_IO_H
#define LOGSHIP_RAFT_IO_IO_H

#include "raft/state/quorum_state.h"

void io_fill(struct quorum *q);

/* --- io_send.c --- */
/* Cancels every send request that libraft is waiting for. */
void io_cancel_sends(struct quorum *q);
/* Fails the send requests that the network has not completed for five election timeouts. */
void io_expire_sends(struct quorum *q);
int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
            raft_io_send_cb cb);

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

#endif
