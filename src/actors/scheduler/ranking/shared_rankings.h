/* A cache of shared rankings (shared_ranking.h), with one for each combination of label keys that pods have used
 * recently. Only the core thread may use it. */
#pragma once

#include "actors/scheduler/ranking/shared_ranking.h"

/* The number of rankings is limited so that together they hold at most SHARED_NODES_MAX nodes of about 200 bytes each,
 * but the limit stays between SHARED_RANKINGS_MIN and SHARED_RANKINGS_MAX. */
enum { SHARED_NODES_MAX = 256 * 1024, SHARED_RANKINGS_MIN = 4, SHARED_RANKINGS_MAX = 32 };
enum { SPENT_SLOTS = 1024 };

struct shared_rankings {
    struct list recent; /* The rankings, most recently used first. */
    uint32_t count;
    /* The number of nodes that were examined because a ranking was missing, by a hash of its keys. */
    uint64_t spent_without[SPENT_SLOTS];
};

void shared_rankings_init(struct shared_rankings *all);
void shared_rankings_clear(struct shared_rankings *all);
/* Returns the ranking for these keys (shared_ranking_keys), which may have to catch up. A missing ranking is created
 * only after callers have examined all nodes without it. Until then, the result is NULL, and the caller is assumed to
 * examine `otherwise` nodes. */
struct shared_ranking *shared_rankings_get(struct shared_rankings *all,
                                           const struct node_table *nodes,
                                           enum scoring_strategy strategy, struct str keys,
                                           uint32_t otherwise);
