/* Implements quorum_replace, with which the leader assigns the member slot of a lost master to its successor
 * (membership.h). */
#include "raft/members/member_change.h"
#include "raft/members/membership.h"
#include "raft/state/dispatch.h"
#include "raft/state/proposal.h"

#include <endian.h>

static struct raft_buffer replacement_entry(uint64_t member, uint64_t lost, int64_t time_ms)
{
    uint64_t words[] = {REPLACEMENT_REVISION, 0, htole64(member), htole64(lost),
                        htole64((uint64_t)time_ms)};
    struct raft_buffer entry = {raft_malloc(sizeof words), sizeof words};
    memcpy(entry.base, words, sizeof words);
    return entry;
}

static unsigned replacement_count_connected(const struct quorum *q)
{
    unsigned up = 1;
    for (unsigned i = 0; i < q->options.server_count; i++)
        up += i != q->self && q->peers[i].up && membership_is_admitted(q, &q->peers[i]);
    return up;
}

/* These checks are not needed for safety, because the cluster would survive each replacement that they reject. They
 * warn the operator before anything has changed. */
static int replacement_check(struct quorum *q, uint64_t lost, const struct peer *p,
                             struct error *err)
{
    typedef unsigned long long ull;
    unsigned n = q->options.server_count, up = replacement_count_connected(q);
    if (lost == 0 || lost > p->member)
        return error_set(err, E_NOTFOUND, "there is no master m%llu", (ull)lost);
    if (p->id == q->options.id)
        return error_set(err, E_CONFLICT, "m%llu is alive and is the leader", (ull)lost);
    /* A master that was already replaced passes the check, because that replacement may be incomplete. */
    if (lost < p->member) return 0;
    if (p->up && membership_is_admitted(q, p))
        return error_set(err, E_CONFLICT,
                         "m%llu is alive and connected; stop it first to replace it", (ull)lost);
    if (up <= n / 2)
        return error_set(err, E_CLOSED,
                         "only %u of %u masters are connected, and a majority must agree: start "
                         "others first",
                         up, n);
    return 0;
}

int quorum_replace(struct quorum *q, uint64_t lost, int64_t time_ms, uint64_t *out_member,
                   quorum_done_fn *done, void *arg, struct error *err)
{
    if (q->closing || !q->started || !is_ready(q))
        return error_set(err, E_NOTLEADER, "this master is not the leader");
    if (q->lists_members)
        return member_change_replace(q, lost, time_ms, out_member, done, arg, err);
    unsigned n = q->options.server_count, position = (unsigned)((lost + n - 1) % n);
    const struct peer *p = &q->peers[position];
    int rc = replacement_check(q, lost, p, err);
    if (rc) return rc;
    if (q->replacement.active) return error_set(err, E_BUSY, "another master is being replaced");
    *out_member = lost == p->member ? lost + n : p->member;
    bool committed = lost < p->member &&
                     q->stale_disk.known.slot_entries[position < q->self ? position : position - 1];
    if (committed) return E_EXISTS;
    dispatch_begin(q);
    proposal_begin(q, &q->replacement, replacement_entry(*out_member, lost, time_ms), done, arg);
    dispatch_end_call(q);
    return 0;
}

uint64_t quorum_member(const struct quorum *q, uint64_t slot)
{
    return slot == 0 || slot > q->options.server_count ? 0 : q->peers[slot - 1].member;
}

bool quorum_can_vote(const struct quorum *q)
{
    return !membership_is_catching_up(q);
}
