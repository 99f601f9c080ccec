/* The leader's look at its log: is it longer than the policy allows, and up to where does it go then? Any thread. */
#ifndef LOGSHIP_HISTORY_RETENTION_DROP_PLAN_H
#define LOGSHIP_HISTORY_RETENTION_DROP_PLAN_H

#include "history/retention/policy.h"
#include "store/store.h"

struct retention_input {
    struct store *store;
    const struct keep_policy *policy;
    int64_t now_ms;
    uint64_t committed; /* an entry that is */
    /* A drop up to this revision was decided, but its state has no room on the disk; or 0. A later state may be
     * smaller, so a plan may overtake it. */
    uint64_t stuck;
    /* Of a disk that is nearly full, else 0. Then all of the log goes if nothing else helps, it is over its size
     * together with the base, and that frees half of both. So the room of deleted objects comes back, which else would
     * take as many new changes as the log holds. To find that out folds the whole state. */
    uint64_t low_disk_free_bytes;
    const struct past_drop *last; /* the last decision; all zero: none */
    bool
        pauses; /* a stuck drop was overtaken lately, in vain: only a plan that surely helps is made */
};

/* *out: the body of a PastDropped, or NULL: nothing is due, which is found quickly. */
int drop_plan(const struct retention_input *input, struct doc **out, struct error *err);

#endif
