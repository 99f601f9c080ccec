/* Implements quorum_propose, which allows one application entry in flight at a time. */
#include "raft/state/disk_delay.h"
#include "raft/state/dispatch.h"
#include "raft/state/proposal.h"

#include <endian.h>

int quorum_propose(struct quorum *q, struct str payload, uint64_t first_revision, int64_t time_ms,
                   quorum_done_fn *done, void *arg)
{
    if (q->closing || !q->started || !is_ready(q)) return E_NOTLEADER;
    if (q->proposal.active) return E_BUSY;
    /* These revisions mark membership entries. Only a forged log or keyframe can lead to them. */
    if (first_revision == REPLACEMENT_REVISION || first_revision == MEMBERS_REVISION)
        return E_INVALID;
    if (payload.n > WIRE_ENTRY_MAX - ENTRY_HEADER) return E_TOOBIG;
    if (disk_delay_is_excessive(q)) return E_BUSY;
    dispatch_begin(q);
    uint64_t header[2] = {htole64(first_revision), htole64((uint64_t)time_ms)};
    size_t n = ENTRY_HEADER + payload.n;
    struct raft_buffer entry = {raft_malloc(n), n};
    memcpy(entry.base, header, ENTRY_HEADER);
    if (payload.n) memcpy((char *)entry.base + ENTRY_HEADER, payload.p, payload.n);
    proposal_begin(q, &q->proposal, entry, done, arg);
    dispatch_end_call(q);
    return 0;
}
