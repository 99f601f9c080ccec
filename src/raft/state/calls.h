/* The rules for calling libraft, and for completing its requests. */
#pragma once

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

/* Completes one of libraft's send requests at the end of the current event. `cb` may be NULL. */
void calls_complete_send(struct quorum *q, struct raft_io_send *req, raft_io_send_cb cb,
                         int status);
