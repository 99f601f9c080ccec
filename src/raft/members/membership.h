/* Tracks which master holds which member slot.
 *
 * libraft's servers 1 to n are member slots, which are fixed permanently at bootstrap (guard S8). The first n masters
 * hold the slots with their own numbers. A master whose disk is lost or stale (stale_disk.h) never returns. An empty
 * master replaces it under the slot's next ID, which is higher by n. With three masters, m2 is replaced by m5, and m5
 * by m8. An ID therefore implies its slot, the IDs of a slot only increase, and no ID is ever reused.
 *
 * A log entry assigns a slot to its next master (quorum_replace):
 *   - Before a server stores that entry, it durably records that the slot's previous master is replaced, and stops
 *     accepting votes, acknowledgments and all other frames from that master. A server that has the entry is
 *     therefore never elected with the replaced master's vote. Once the entry is committed, a server without it
 *     cannot be elected at all.
 *   - A server that has applied the entry admits the new master, which stores and acknowledges entries like any
 *     follower. The new master neither votes nor campaigns until it has applied the entry itself. From then on,
 *     it has everything that its predecessors may have acknowledged, and its term is not lower than theirs.
 *
 * To all other code, the new master looks like the old one with an empty disk. The definition of a majority never
 * changes, and libraft never learns of a replacement.
 *
 * A master's knowledge of who holds each slot, and through which committed entry, only moves forward. It is stored with
 * the stale-disk evidence, and is sent in every hello (the connection handshake) and with every keyframe, which may
 * take the place of the entry. The receiver adopts whatever is newer. If the entry is later truncated, the slot has
 * lost its master and admits no other until the replacement is repeated.
 *
 * All of this applies until a master is first added, removed or moved. From then on, the log holds member lists, which
 * roster.h describes. This code runs on the core thread. */
#pragma once

#include "raft/state/quorum_state.h"

/* Initializes the slots at startup from the stored evidence. */
void membership_load(struct quorum *q, const struct stale_disk_evidence *stored);
/* Appends the membership part of a hello or keyframe offer. Without member lists, it has two little-endian numbers for
 * each slot: the ID of its master, and the index of the committed entry that assigned the slot (0 if none is known). */
void membership_write(const struct quorum *q, struct buf *out);
/* Reads the membership part of a peer's hello or keyframe offer. Sets *known_as to the master that the peer believes to
 * hold our slot, or to 0 if there is none. Adopts the peer's member list if it is newer, and terminates the process if
 * this master was removed. Returns E_INVALID if the bytes are damaged. */
int membership_learn(struct quorum *q, struct str bytes, uint64_t *known_as, struct error *err);
/* Merges the slot holders from a peer's hello, and admits the peer, whose own slot is `from`. Sets *changed if there is
 * new information, which the caller must save. Returns E_INVALID if the bytes are damaged, and E_DENIED if the peer or
 * this master does not hold its slot. Terminates the process if this master's replacement is committed. With member
 * lists, it only calls roster_admit. */
int membership_receive(struct quorum *q, uint64_t from, struct str bytes, bool *changed,
                       struct error *err);
/* Merges the slot holders that come with a keyframe offer, like membership_receive, and saves any change
 * immediately. */
int membership_receive_offer(struct quorum *q, struct str bytes, struct error *err);

bool membership_is_replacement(const struct raft_entry *e);
/* Durably records that the slot's previous master is replaced. Call it before the replacement entry is submitted to the
 * disk. */
void membership_before_store(struct quorum *q, const struct raft_entry *e);
void membership_apply(struct quorum *q, uint64_t index, struct str payload);

/* Returns whether this master is new in its slot and may still lack entries that its predecessor had. It must not vote
 * until it has them. */
bool membership_is_catching_up(const struct quorum *q);
/* Checks whether this master has caught up, and records it if so. */
void membership_tick(struct quorum *q);
/* Returns whether frames from this slot are accepted, which they are once a hello has come from the master that holds
 * it. A founding master needs no such hello while the cluster does not use member lists. */
bool membership_is_admitted(const struct quorum *q, const struct peer *p);
/* Discards what is known about the slot's previous master, after the slot has passed to another master or become
 * free. */
void membership_forget_master(struct quorum *q, struct peer *p);
