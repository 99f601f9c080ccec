#include "master/members/sync_check.h"

#include "base/backoff.h"

uint64_t sync_check_figure(const struct sync_times *times)
{
    if (times->count <= SYNC_SAMPLES / 2) return 0;
    return times->median_ms ? times->median_ms : 1;
}

static void sync_check_judge(struct sync_check *c, uint32_t median_ms, uint64_t now_ms)
{
    const bool is_slow = median_ms >= (c->slow_ms ? SYNC_SLOW_MS / 2 : SYNC_SLOW_MS);
    if (!c->confirmed_ms || is_slow == (c->slow_ms != 0)) c->confirmed_ms = now_ms;
    if (now_ms - c->confirmed_ms >= SYNC_LASTING_MS) {
        c->slow_ms = is_slow ? median_ms : 0;
        c->confirmed_ms = now_ms;
    }
    if (c->slow_ms && is_slow && (median_ms / 2 >= c->slow_ms || median_ms <= c->slow_ms / 2))
        c->slow_ms = median_ms;
    if (c->slow_ms) c->last_slow_ms = now_ms;
    if (now_ms - c->last_slow_ms >= SYNC_FORGET_MS) c->handovers = 0;
}

/* A write waits for a majority, so a handover helps only if a majority without this master is much faster. */
static bool sync_check_others_are_faster(const struct sync_check_input *in)
{
    enum { FACTOR = 4 };
    const struct members *m = in->members;
    unsigned faster = 0;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        const uint64_t ms = p->peer_status.sync_ms;
        if (i + 1 == m->self || !(in->voters >> i & 1) || !p->up || !p->known) continue;
        faster += in->now_ms - p->heard_ms < MEMBERS_SILENT_MS && !p->peer_status.not_serving &&
                  ms && ms < SYNC_SLOW_MS && ms * FACTOR <= in->times.median_ms;
    }
    return faster >= members_majority(m);
}

/* A follower measures its disk while the leader's is slow, because the leader must not compare with old figures. */
static bool sync_check_is_in_doubt(const struct sync_check *c, const struct sync_check_input *in)
{
    const struct members *m = in->members;
    const struct member *leader = members_get((struct members *)m, in->leader_slot);
    return c->slow_ms || in->times.latest_ms >= SYNC_SLOW_MS ||
           in->times.median_ms >= SYNC_SLOW_MS ||
           (leader && leader->peer_status.sync_ms >= SYNC_SLOW_MS);
}

void sync_check_update(struct sync_check *c, const struct sync_check_input *in)
{
    enum { MEASURE_MS = 1000, MEASURE_SLOW_MS = 5000 };
    const uint64_t now_ms = in->now_ms;
    sync_check_judge(c, in->times.median_ms, now_ms);

    const bool is_alone = c->slow_ms && sync_check_others_are_faster(in),
               stood_back = c->stands_back;
    if (!is_alone || !c->alone_since_ms) c->alone_since_ms = is_alone ? now_ms : 0;
    const uint64_t wait_ms = backoff_delay(SYNC_HANDOVER_MS, SYNC_HANDOVER_MAX_MS, c->handovers);
    c->stands_back = is_alone && (stood_back || now_ms - c->alone_since_ms >= wait_ms);
    if (c->stands_back && !stood_back && in->leader_slot == in->members->self) c->handovers++;

    if (c->count != in->times.count) c->measured_ms = now_ms;
    c->count = in->times.count;
    const bool stays_slow = c->slow_ms && in->times.latest_ms >= SYNC_SLOW_MS / 2;
    c->wants_measurement = sync_check_is_in_doubt(c, in) &&
                           now_ms - c->measured_ms >= (stays_slow ? MEASURE_SLOW_MS : MEASURE_MS);
    if (c->wants_measurement) c->measured_ms = now_ms;
}
