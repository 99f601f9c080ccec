/* The last usage report of each node, on the leader. Nodes report to the leader only, so a new one
 * begins without figures. Core thread only. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_USAGE_USAGE_TABLE_H
#define LOGSHIP_ACTORS_REMOTE_NODES_USAGE_USAGE_TABLE_H

#include "base/map.h"
#include "proto/node/usage.h"

enum { USAGE_FRESH_MS = 60 * 1000 }; /* older figures count as missing */

struct usage_table {  /* zero: empty */
    struct map nodes; /* istr (its address) -> struct usage_entry */
    size_t sweep_at;
};

/* Takes over the reference. */
void usage_table_put(struct usage_table *t, istr node, struct usage_report *report);
/* Borrowed; NULL: there is no fresh report. */
struct usage_report *usage_table_get(const struct usage_table *t, istr node, uint64_t now_ms);
void usage_table_clear(struct usage_table *t);

#endif
