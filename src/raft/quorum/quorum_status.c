#include "raft/state/quorum_state.h"

struct quorum_status quorum_status(const struct quorum *q)
{
    static const char *const roles[] = {[RAFT_UNAVAILABLE] = "unavailable",
                                        [RAFT_FOLLOWER] = "follower",
                                        [RAFT_CANDIDATE] = "candidate",
                                        [RAFT_LEADER] = "leader"};
    uint64_t heard_ms = 0;
    for (unsigned i = 0; i < q->options.server_count; i++)
        if (q->peers[i].heard_ms > heard_ms) heard_ms = q->peers[i].heard_ms;
    return (struct quorum_status){.heard_ms = heard_ms,
                                  .resigned_term = q->resigned_term,
                                  .role = roles[libraft_state(q->raft)],
                                  .leads = q->leads,
                                  .leader_id = libraft_leader(q->raft),
                                  .term = libraft_current_term(q->raft),
                                  .commit_index = libraft_commit_index(q->raft),
                                  .applied_index = applied_index(q),
                                  .last_index = libraft_last_index(q->raft),
                                  .stored_index = libraft_stored_index(q->raft),
                                  .keyframe_index = q->keyframe_index};
}

bool quorum_is_up(const struct quorum *q, uint64_t id)
{
    for (unsigned i = 0; i < q->options.server_count; i++)
        if (q->peers[i].id == id) return q->peers[i].up || id == q->options.id;
    return false;
}

unsigned quorum_marks(const struct quorum *q, const char *const **names, const uint64_t **counts)
{
    static const char *const texts[] = {
#define X(name) #name,
        MARKS(X)
#undef X
    };
    *names = texts;
    *counts = q->marks;
    return MARK_COUNT;
}
