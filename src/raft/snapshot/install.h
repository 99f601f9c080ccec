/* Transfers a keyframe from the leader to a follower that is too far behind to catch up from libraft's in-memory log.
 *
 *   leader (install_source.c)                follower (install_target.c, install_deliver.c)
 *   install_send: OFFER              ----->  completes its log up to the keyframe (backfill.h)
 *                                    <-----  PULL, for each 256 KiB
 *   CHUNK                            ----->  writes the chunk to the store
 *                                            passes InstallSnapshot to libraft
 *   libraft sees the acknowledgment  <-----  APPENDED
 *
 * The leader has one stream for each follower, and a follower receives one keyframe at a time. A follower that hears
 * nothing for a long time gives up. A leader that hears nothing fails libraft's request, so that libraft retries
 * immediately. */
#pragma once

#include "raft/state/quorum_state.h"

/* Starts a transfer on the leader. `req` is completed when the follower has acknowledged the keyframe or has stopped
 * responding. */
void install_send(struct quorum *q, struct peer *to, struct raft_io_send *req,
                  const struct raft_install_snapshot *args, raft_io_send_cb cb);
/* Fails the transfer to a peer that has just connected, so that libraft retries with the newest keyframe. The offer may
 * have been lost, and the peer would then wait until the transfer counts as stalled. */
void install_source_restart(struct quorum *q, struct peer *to);
void install_receive_pull(struct quorum *q, struct peer *from, const struct wire *w);
void install_sources_tick(struct quorum *q);
void install_sources_cancel(struct quorum *q);
/* Ends the transfer to this peer if the peer has installed the keyframe. libraft's request then succeeds, unless only
 * the base keyframe was sent; in that case it fails, so that libraft retries with the newest one. Call it after each
 * AppendEntries result from the peer. */
void install_source_check_done(struct quorum *q, struct peer *p);
/* Returns whether `stream` is the current stream to this peer, and if so records that the peer is alive. */
bool install_source_touch(struct quorum *q, struct peer *from, uint64_t stream);
/* Offers the base keyframe instead of the newest one to a peer that lacks entries which this log has dropped, so that
 * the peer gets all retained history. The newest keyframe follows later. Returns E_IO if the base cannot be read now
 * but a later call may succeed, and E_BUSY while it is being verified. Any other error means that there is no base to
 * offer. */
int install_source_offer_base(struct quorum *q, struct peer *to);

/* --- The follower's side --- */
void install_receive_offer(struct quorum *q, struct peer *from, const struct wire *w);
void install_receive_chunk(struct quorum *q, struct peer *from, const struct wire *w);
void install_receive_records(struct quorum *q, struct peer *from, const struct wire *w);
void install_target_tick(struct quorum *q);
void install_target_abandon(struct quorum *q);
/* Passes a received keyframe to libraft, provided that no other disk write is in flight. */
void install_try_deliver(struct quorum *q);
/* Called when libraft writes the log, so that the backfill determines the end of the log again. */
void install_log_changed(struct quorum *q);
