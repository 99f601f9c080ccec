/* Remembers why this master lost its most recent leaders, so that `logship status` can explain repeated elections. This
 * code does no I/O. */
#pragma once

#include "raft/wire/stall_notice.h"

enum {
    ELECTIONS_KEPT = 64,
    ELECTIONS_WINDOW_MINUTES = 5,
    /* This many unplanned elections in the window are a problem, until a leader has lasted for ELECTIONS_CALM_MS. */
    ELECTIONS_TOO_MANY = 4,
    ELECTIONS_CALM_MS = 45 * 1000,
};

enum election_cause {
    ELECTION_HANDOVER,
    ELECTION_STALL,
    ELECTION_DISCONNECTED,
    ELECTION_SILENT,
};

struct lost_leader {
    uint64_t member, term, at_ms;
    enum election_cause cause;
    char culprit[STALL_CULPRIT_TEXT]; /* It is set only for ELECTION_STALL. */
};

struct election_history {
    struct lost_leader lost[ELECTIONS_KEPT]; /* The newest comes first. */
    unsigned count;
    uint64_t handover_term; /* The last term whose leader announced a handover. */
};

void election_history_add(struct election_history *h, const struct lost_leader *lost);
/* Records that the leader of `term` is known. If it was taken for lost, there has been no election after all. */
void election_history_found(struct election_history *h, uint64_t term);
/* Records that the leader of `term` steps down on purpose. It may have been lost already. */
void election_history_handover(struct election_history *h, uint64_t term);
void election_history_expire(struct election_history *h, uint64_t now_ms);
bool election_history_is_problem(const struct election_history *h, bool has_leader,
                                 uint64_t now_ms);
/* Appends a sentence with the number of elections and their most recent causes. */
void election_history_put(const struct election_history *h, struct buf *out);
