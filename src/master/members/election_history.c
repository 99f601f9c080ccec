#include "master/members/election_history.h"

enum { CAUSES_SHOWN = 4 };

void election_history_add(struct election_history *h, const struct lost_leader *lost)
{
    if (h->count < ELECTIONS_KEPT) h->count++;
    memmove(h->lost + 1, h->lost, (h->count - 1) * sizeof *h->lost);
    h->lost[0] = *lost;
    election_history_handover(h, h->handover_term);
}

void election_history_found(struct election_history *h, uint64_t term)
{
    if (h->count && h->lost[0].term == term)
        memmove(h->lost, h->lost + 1, --h->count * sizeof *h->lost);
}

void election_history_handover(struct election_history *h, uint64_t term)
{
    h->handover_term = term;
    if (!h->count || h->lost[0].term != term) return;
    h->lost[0].cause = ELECTION_HANDOVER;
    h->lost[0].culprit[0] = '\0';
}

void election_history_expire(struct election_history *h, uint64_t now_ms)
{
    while (h->count && now_ms - h->lost[h->count - 1].at_ms > ELECTIONS_WINDOW_MINUTES * 60000ull)
        h->count--;
}

bool election_history_is_problem(const struct election_history *h, bool has_leader, uint64_t now_ms)
{
    unsigned unplanned = 0;
    bool is_calm = has_leader;
    for (const struct lost_leader *l = h->lost; l < h->lost + h->count; l++) {
        if (l->cause == ELECTION_HANDOVER) continue;
        unplanned++;
        if (now_ms - l->at_ms < ELECTIONS_CALM_MS) is_calm = false;
    }
    return unplanned >= ELECTIONS_TOO_MANY && !is_calm;
}

/* Counts the records before `end` that have the same master and cause as `like`. */
static unsigned count_identical(const struct election_history *h, const struct lost_leader *like,
                                unsigned end)
{
    unsigned count = 0;
    for (const struct lost_leader *l = h->lost; l < h->lost + end; l++)
        count += l->member == like->member && l->cause == like->cause &&
                 strcmp(l->culprit, like->culprit) == 0;
    return count;
}

void election_history_put(const struct election_history *h, struct buf *out)
{
    static const char *const causes[] = {
        [ELECTION_HANDOVER] = "handed over the leadership",
        [ELECTION_STALL] = "stalled in ",
        [ELECTION_DISCONNECTED] = "died or lost its connections",
        [ELECTION_SILENT] = "was unreachable, paused or waiting for its disk",
    };
    buf_printf(out, "%u%s elections in the last %d minutes", h->count,
               h->count == ELECTIONS_KEPT ? " or more" : "", ELECTIONS_WINDOW_MINUTES);
    for (unsigned i = 0, shown = 0; i < h->count; i++) {
        const struct lost_leader *l = &h->lost[i];
        if (count_identical(h, l, i)) continue;
        if (shown++ == CAUSES_SHOWN) {
            buf_puts(out, "; and earlier causes");
            return;
        }
        unsigned times = count_identical(h, l, h->count);
        buf_printf(out, "%s m%llu %s%s", i ? ";" : ":", (unsigned long long)l->member,
                   causes[l->cause], l->culprit);
        if (times > 1) buf_printf(out, ", %u times", times);
    }
}
