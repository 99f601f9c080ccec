/* Finds where a log was changed: by another master's log, or by heads that were kept elsewhere. */
#ifndef LOGSHIP_HISTORY_VERIFY_COMPARE_H
#define LOGSHIP_HISTORY_VERIFY_COMPARE_H

#include "history/verify/head.h"

struct log_difference {
    uint64_t first, last; /* entries that are not the same in both logs; first 0: all are */
    /* The logs parted with a change of leader and not by a change of their files: one of them has entries
     * that were never committed, or is from before the cluster was restored. */
    bool uncommitted, restored;
};

/* Compares the entries that both have. Finds the first difference by binary search over the chain, and
 * the last by reading on from there. Damaged entries that both chains lead past are no difference. */
int logs_compare(struct store *a, struct store *b, struct log_difference *out, struct error *err);

/* What kept heads say of a log. They belong to the caller; NULL: none. */
struct anchors_result {
    const struct chain_head *held;    /* the last that the log still has */
    const struct chain_head *changed; /* the first that it has no more */
    const struct chain_head *missing; /* the last that lies behind its end */
    const struct chain_head *foreign; /* one of another cluster */
    size_t count, unknown;            /* unknown: the log begins after them, or is damaged there */
    size_t dropped;                   /* of a past that --keep-past has dropped */
};

/* Tells the head at an entry, as head_at does. */
typedef int head_source(void *ctx, uint64_t entry, struct chain_head *out, struct error *err);
/* cluster: that of the log. Puts the anchors in the order of their entries. */
int anchors_compare(struct chain_head *anchors, size_t n, const char *cluster, head_source *source,
                    void *ctx, struct anchors_result *out, struct error *err);

#endif
