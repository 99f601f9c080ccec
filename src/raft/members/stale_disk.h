/* Detects a stale disk, which is a master's disk that was lost or replaced by an older copy.
 *
 * That master must not take part again under its ID, because it has forgotten votes and entries that others rely on. It
 * cannot detect this by itself, but its peers can.
 *
 * Before it sends anything, every start durably increments the start count (the incarnation) and generates a random
 * start ID. Every connection begins with a handshake message, the hello, which has two parts:
 *   - The sender's incarnation, start ID and term, and the last entry on its disk.
 *   - What the sender has seen of the receiver. That is the newest incarnation that responded to the sender's
 *     hello, or sent a frame after its own hello was answered; the highest term in which it sent a frame; and the
 *     last entry that it acknowledged in that term or, as the leader, knew to be committed.
 *
 * A disk is stale if either of these is true in comparison with what a peer has seen:
 *   - It has started fewer times, or the start that the peer saw had a different start ID. A master that has
 *     started more often checks the ID itself (incarnations.h) before it responds or sends frames.
 *   - It is in a lower term, or has fewer entries in the same term. Within a term, a master never loses entries
 *     that it acknowledged to the leader, and a leader knows of no commits beyond its own disk. Observations of
 *     earlier starts are compared with the disk as this start found it, because a leader may have sent more since.
 *
 * A peer that has seen more rejects the master, and no frames flow in either direction. When a hello shows a master
 * that its own disk is stale, it records that durably, logs it and exits, and it never starts again. The fix is to
 * replace it with an empty master under a new ID (membership.h).
 *
 * Observations are saved to disk. A new start is saved immediately, before any frame is sent to it, and terms and
 * entries within about a second, or twenty syncs of a slow disk. Every copy from before the last start is therefore
 * detected, and a copy taken from the running process is detected as soon as a peer remembers more than the copy has. A
 * copy goes undetected if none of the peers that it connects to remembers more. This code runs on the core thread. */
#pragma once

#include "raft/state/quorum_state.h"

/* Loads the slot holders and the earlier observations. Returns E_CORRUPT if an earlier start found this disk to be
 * stale or learned that the master was removed, and E_CONFLICT if the number of masters has changed
 * (member_count.h). */
MUST_CHECK int stale_disk_load(struct quorum *q, struct error *err);
/* Calls stale_disk_load, generates the start ID, and durably counts this start. */
int stale_disk_start(struct quorum *q, struct error *err);
/* Records that a peer sent a frame in `term`, and that its disk holds the entries up to `index` (0 if it did not
 * say). */
void stale_disk_observe(struct quorum *q, const struct peer *p, uint64_t term, uint64_t index);
void stale_disk_tick(struct quorum *q); /* Saves new observations, at most once a second. */
/* Saves the evidence synchronously and durably. */
int stale_disk_save(struct quorum *q, struct error *err);
