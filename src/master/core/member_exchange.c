/* Sends this master's peer status to the other masters, and receives theirs (members/members.h). */
#include "master/core/core_internal.h"

#include "master/core/repair_job.h"

static void member_exchange_send(struct core *core, uint64_t to)
{
    struct peer_status *own = &core->members.own;
    own->clock_ms = core->host->wall_ms(core->host);
    own->monotonic_ms = core_now_ms(core);
    own->blank = quorum_is_blank(core->quorum);
    own->log = repair_job_describe_log(core->repair);
    own->revision = core->world->revision;
    own->digest = core->world->digest;
    own->agreeing = state_check_agreeing(&core->state_check);
    own->not_serving = atomic_load(&core->gate.gate.not_serving);
    buf_auto struct buf health_problems = BUF_INIT;
    health_problems_put(&core->health_problems, &health_problems);
    own->health_problems = buf_str(&health_problems);
    struct store_usage disk = store_usage(core->store);
    own->disk_free_bytes = disk.disk_free_bytes;
    own->disk_bytes = disk.disk_bytes;
    buf_auto struct buf message = BUF_INIT;
    peer_status_write(own, &message);
    own->health_problems = (struct str){0};
    quorum_send(core->quorum, to, buf_str(&message));
}

void member_exchange_refresh_members(struct core *core)
{
    uint32_t vacant = 0;
    unsigned count = quorum_slots(core->quorum), voters = 0;
    for (unsigned i = 0; i < count; i++) {
        struct quorum_seat seat = quorum_seat(core->quorum, i + 1);
        vacant |= (uint32_t)!seat.member << i;
        voters += seat.votes;
    }
    members_change(&core->members, count, vacant, voters);
}

void member_exchange_tick(struct core *core)
{
    struct members *m = &core->members;
    uint64_t now = core_now_ms(core);
    member_exchange_refresh_members(core);
    for (uint64_t slot = 1; slot <= m->count; slot++) {
        bool up = quorum_is_up(core->quorum, slot);
        members_connection(m, slot, up, now);
        if (!up) state_check_forget(&core->state_check, slot);
        if (members_take_status_due(m, slot, now)) member_exchange_send(core, slot);
    }
    uint32_t gone = members_gone(m, now);
    /* Without --api-of, this master knows only its own API address, so the mask of member slots would not match the
     * list of addresses. */
    if (core->options.api_count == m->count) controllers_set_masters_gone(core->controllers, gone);
}

bool member_exchange_receive(struct core *core, uint64_t from, struct str message)
{
    const struct member *p = members_get(&core->members, from);
    const uint64_t previous_ms = p && p->known ? p->peer_status.monotonic_ms : 0;
    if (!p || !members_receive(&core->members, from, message, core_now_ms(core))) return false;
    const struct peer_status *f = &p->peer_status;
    state_check_peer_reported(&core->state_check, from, f->revision, &f->digest);
    return previous_ms && f->monotonic_ms >= previous_ms + MEMBERS_PERIOD_MS;
}
