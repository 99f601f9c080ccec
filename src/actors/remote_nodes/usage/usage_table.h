/* Holds the latest CPU and memory usage report of each node. Nodes report only to the leader, so a new leader starts
 * with an empty table. Only the core thread may use it. */
#pragma once

#include "base/map.h"
#include "proto/node/usage.h"

/* A report that is older than this is treated as missing. */
enum { USAGE_FRESH_MS = 60 * 1000 };

struct usage_table { /* A zeroed struct is an empty table. */
    /* Maps the address of a node's interned name to its struct usage_entry. */
    struct map nodes;
    size_t sweep_at;
};

/* Stores the node's latest report, and takes over the reference. */
void usage_table_put(struct usage_table *t, istr node, struct usage_report *report);
/* Returns a borrowed pointer to the node's report, or NULL if there is no fresh one. */
struct usage_report *usage_table_get(const struct usage_table *t, istr node, uint64_t now_ms);
void usage_table_clear(struct usage_table *t);
