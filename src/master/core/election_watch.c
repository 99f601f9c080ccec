/* Notices when this master loses its leader, works out why, and reports repeated elections as a health problem. */
#include "master/core/core_internal.h"

#include "proto/record/record.h"

/* The message is ["handover", term]. Versions that do not know it ignore it. */
#define HANDOVER_MESSAGE "handover"

static void election_watch_announce(struct core *core, uint64_t term)
{
    buf_auto struct buf message = BUF_INIT;
    record_write(&message,
                 FIELD_ARRAY(NULL, FIELD_TEXT(NULL, HANDOVER_MESSAGE), FIELD_UINT(NULL, term)));
    for (uint64_t slot = 1; slot <= quorum_slots(core->quorum); slot++)
        quorum_send(core->quorum, slot, buf_str(&message));
    election_history_handover(&core->elections.history, term);
}

void core_announce_stop(struct core *core)
{
    const struct quorum_status q = quorum_status(core->quorum);
    if (q.leader_id == core->options.id) election_watch_announce(core, q.term);
    core->members.own.is_stopping = true;
    members_changed(&core->members);
}

void election_watch_receive(struct core *core, struct str message)
{
    struct mp v = mp_read(message.p, message.n);
    if (mp_is(mp_at(v, 0), HANDOVER_MESSAGE))
        election_history_handover(&core->elections.history, (uint64_t)mp_i64(mp_at(v, 1), 0));
}

static void election_watch_lose_leader(struct core *core)
{
    struct election_watch *w = &core->elections;
    const struct stall_notice *stall = quorum_recent_stall(core->quorum, w->slot);
    bool is_up = quorum_is_up(core->quorum, w->slot);
    struct lost_leader lost = {.member = w->member,
                               .term = w->term,
                               .at_ms = core_now_ms(core),
                               .cause = is_up ? ELECTION_SILENT : ELECTION_DISCONNECTED};
    if (stall && (is_up || !stall->is_busy)) {
        lost.cause = ELECTION_STALL;
        memcpy(lost.culprit, stall->culprit, sizeof lost.culprit);
    }
    election_history_add(&w->history, &lost);
}

void election_watch_tick(struct core *core)
{
    struct election_watch *w = &core->elections;
    const struct quorum_status q = quorum_status(core->quorum);
    if (w->slot && (w->slot != q.leader_id || w->term != q.term)) election_watch_lose_leader(core);
    if (q.resigned_term > w->history.handover_term) election_watch_announce(core, q.resigned_term);
    w->slot = q.leader_id;
    w->member = quorum_member(core->quorum, q.leader_id);
    w->term = q.term;
    if (w->slot) election_history_found(&w->history, q.term);
    election_history_expire(&w->history, core_now_ms(core));
    if (!election_history_is_problem(&w->history, w->slot != 0, core_now_ms(core))) {
        health_problem_clear(&core->health_problems, HEALTH_ELECTIONS);
        return;
    }
    buf_auto struct buf text = BUF_INIT;
    election_history_put(&w->history, &text);
    health_problem_set(&core->health_problems, HEALTH_ELECTIONS, HEALTH_NOTICE,
                       ADVICE(ADVICE_READ_LEADER_LOGS), "%s", text.data);
}
