#include "raft/quorum/stand_back.h"

#include "raft/members/membership.h"
#include "raft/state/calls.h"
#include "raft/state/disk_delay.h"

enum {
    /* The other masters get this many election timeouts to elect one of them. */
    OTHERS_TRY_ELECTIONS = 5,
    RETRY_MS = 60 * 1000,
};

static uint64_t stand_back_others_time_ms(const struct quorum *q)
{
    return OTHERS_TRY_ELECTIONS * (election_ms(q) + disk_delay_ms(q));
}

void quorum_stand_back(struct quorum *q, enum stand_back how)
{
    if (how && !q->stands_back) q->no_other_leads_since_ms = now_ms(q);
    q->stands_back = how;
    if (how) quorum_end_quiet(q);
}

static bool stand_back_others_make_a_majority(const struct quorum *q)
{
    unsigned up = 0;
    for (unsigned i = 0; i < q->options.server_count; i++)
        up += i != q->self && q->peers[i].up && membership_is_admitted(q, &q->peers[i]) &&
              libraft_is_voter(q->raft, q->peers[i].id);
    return up > 0 && up + 1 > libraft_voters(q->raft) / 2;
}

/* Makes libraft step down by passing it a fake message with a higher term, which is safe because terms may increase at
 * any time. libraft offers no other safe way, because a leadership transfer violates guard S5. */
static void stand_back_resign(struct quorum *q)
{
    const struct peer *from = &q->peers[(q->self + 1) % q->options.server_count];
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES_RESULT, .server_id = from->id, .server_address = from->address};
    m.append_entries_result.term = libraft_current_term(q->raft) + 1;
    q->resigned_term = libraft_current_term(q->raft);
    mark(q, MARK_resigned);
    RAFT_CALL(q, q->recv(&q->io, &m));
}

static bool stand_back_is_due(struct quorum *q)
{
    uint64_t now = now_ms(q), leader = libraft_leader(q->raft);
    if (leader && leader != q->options.id) {
        q->no_other_leads_since_ms = now;
        return false;
    }
    if (!stand_back_others_make_a_majority(q)) return false;
    if (now - q->no_other_leads_since_ms > RETRY_MS) q->no_other_leads_since_ms = now;
    if (now - q->no_other_leads_since_ms > stand_back_others_time_ms(q)) return false;
    return true;
}

void quorum_resign(struct quorum *q)
{
    q->resigns_until_ms = now_ms(q) + stand_back_others_time_ms(q);
    quorum_end_quiet(q);
}

bool stand_back_withholds_tick(struct quorum *q)
{
    bool resigns = now_ms(q) < q->resigns_until_ms && stand_back_others_make_a_majority(q);
    if (!q->stands_back && !resigns) return false;
    if (q->stands_back == STAND_BACK_IF_POSSIBLE && !resigns && !stand_back_is_due(q)) return false;
    if (is_leader(q)) stand_back_resign(q);
    mark(q, MARK_stood_back);
    return true;
}
