/* Helpers for using libraft. They read its log and its followers' progress directly, because those structs are public
 * in version 0.15. They also set its allocator and enforce the rules for calling it. */
#ifndef LOGSHIP_RAFT_STATE_LIBRAFT_H
#define LOGSHIP_RAFT_STATE_LIBRAFT_H

#include "raft/state/quorum_state.h"

/* Wraps a call into libraft. Deferred application callbacks do not run during the call (dispatch.h), and afterwards the
 * quorum checks for a change of leadership. */
#define RAFT_CALL(q, call)                                                                         \
    do {                                                                                           \
        (q)->in_raft++;                                                                            \
        call;                                                                                      \
        (q)->in_raft--;                                                                            \
        (q)->hooks->after_raft_call(q);                                                            \
    } while (0)

/* Makes libraft allocate its memory through base/mem.h. */
void libraft_use_own_heap(void);
/* Completes one of libraft's send requests at the end of the current event. `cb` may be NULL. */
void libraft_complete_send(struct quorum *q, struct raft_io_send *req, raft_io_send_cb cb,
                           int status);

uint64_t libraft_last_index(const struct quorum *q);
/* Returns the entry, or NULL if it is not in memory. Its payload is NULL if it has been released. */
const struct raft_entry *libraft_entry(const struct quorum *q, uint64_t index);
/* Frees the payload of an entry that is in memory, if it is a command. No request of libraft may hold the entry. */
void libraft_release_payload(struct quorum *q, uint64_t index);
/* Returns the entry's term, or 0 if the entry is neither in memory nor the last entry of libraft's snapshot. */
uint64_t libraft_term(const struct quorum *q, uint64_t index);
/* Returns the replication progress of server `id`, or NULL if this server is not the leader or has no such peer. */
struct raft_progress *libraft_progress(struct quorum *q, uint64_t id);
/* Returns the leader's slot, or 0 if it is unknown. */
uint64_t libraft_leader(const struct quorum *q);
/* These functions report the voters in libraft's current configuration. */
unsigned libraft_voters(const struct quorum *q);
bool libraft_is_voter(const struct quorum *q, uint64_t id);

#endif
