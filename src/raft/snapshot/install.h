/* A keyframe on its way from the leader to a follower that is too far behind for libraft's log.
 *
 *   leader (install_source.c)              follower (install_target.c, install_deliver.c)
 *   install_send: OFFER            ----->  completes its log up to the keyframe (backfill.h)
 *                                  <-----  PULL, for each 256 KiB
 *   CHUNK                          ----->  writes it into the store
 *                                          gives libraft its InstallSnapshot
 *   libraft sees the confirmation  <-----  APPENDED
 *
 * One stream for each follower, one target at a time. A follower that hears nothing for long gives
 * up; a leader that hears nothing fails libraft's request, so that libraft tries again at once. */
#ifndef LOGSHIP_RAFT_SNAPSHOT_INSTALL_H
#define LOGSHIP_RAFT_SNAPSHOT_INSTALL_H

#include "raft/state/quorum_state.h"

/* The leader's side. req is completed when the follower has confirmed the keyframe, or has gone
 * quiet. */
void install_send(struct quorum *q, struct peer *to, struct raft_io_send *req,
                  const struct raft_install_snapshot *args, raft_io_send_cb cb);
void install_receive_pull(struct quorum *q, struct peer *from, const struct wire *w);
void install_sources_tick(struct quorum *q);
void install_sources_cancel(struct quorum *q);
/* After each result of this peer: completes the request when libraft has seen the install
 * succeed. */
void install_source_check_done(struct quorum *q, struct peer *p);
/* True: the stream to this peer is the one that its frame names. Notes that the peer is alive. */
bool install_source_touch(struct quorum *q, struct peer *from, uint64_t stream);
/* The peer lacks entries that this log no longer has. 0: it is offered the base keyframe instead, so that it gets
 * all of the past that is kept. The newest one comes after that. E_IO: the base cannot be read now, but a later call
 * may succeed. Any other error: there is no base to offer. */
int install_source_go_back(struct quorum *q, struct peer *to);

/* The follower's side. */
void install_receive_offer(struct quorum *q, struct peer *from, const struct wire *w);
void install_receive_chunk(struct quorum *q, struct peer *from, const struct wire *w);
void install_receive_records(struct quorum *q, struct peer *from, const struct wire *w);
void install_target_tick(struct quorum *q);
void install_target_abandon(struct quorum *q);
/* Gives a received keyframe to libraft, as soon as nothing else is on its way to the disk. */
void install_try_deliver(struct quorum *q);
/* libraft writes the log itself: the backfill has to look again where the log ends. */
void install_log_changed(struct quorum *q);

#endif
