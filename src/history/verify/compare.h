/* Finds where a log was modified, by comparing it with another master's log, or with hash chain heads that were stored
 * elsewhere. */
#pragma once

#include "history/verify/head.h"

struct log_difference {
    /* The first and last entry that differ between the logs. `first` is 0 if none differ. */
    uint64_t first, last;
    /* The logs diverged at a leader change, and not because their files were modified. */
    bool terms_differ;
    /* One log then may have entries that are not known to be committed, or date from before a restore. */
    bool uncommitted, restored;
};

/* Compares the entries that both logs have. It finds the first difference by binary search over the hash chain, and the
 * last by reading on from there. A damaged entry is not a difference if both chains agree after it. */
int logs_compare(struct store *a, struct store *b, struct log_difference *out, struct error *err);

/* The result of checking a log against stored heads (anchors). The pointers refer to the caller's array, and are NULL
 * if there is no such anchor. */
struct anchors_result {
    const struct chain_head *held;    /* The last anchor that the log still matches. */
    const struct chain_head *changed; /* The first anchor that the log no longer matches. */
    const struct chain_head *missing; /* The last anchor that is beyond the end of the log. */
    const struct chain_head *foreign; /* An anchor that belongs to another cluster. */
    /* `unknown` counts the anchors that are before the start of the log, or where it is damaged. */
    size_t count, unknown;
    size_t dropped; /* The number of anchors in history that --keep-past has dropped. */
};

enum { HEAD_DROPPED = 1 };
/* Returns the head at an entry, as head_at does, but HEAD_DROPPED instead of E_GONE if --keep-past has dropped it. */
typedef int head_source(void *ctx, uint64_t entry, struct chain_head *out, struct error *err);
/* Checks the anchors against the log whose heads `source` returns. `cluster` is that log's cluster ID. The anchors are
 * sorted in place by entry. */
int anchors_compare(struct chain_head *anchors, size_t n, const char *cluster, head_source *source,
                    void *ctx, struct anchors_result *out, struct error *err);
