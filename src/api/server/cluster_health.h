/* Describes the cluster's health problems, as one master sees them. This module does no I/O. */
#pragma once

#include "actors/system/gate_status.h"
#include "base/buf.h"

/* A master that is silent for this long counts as down. A restart takes less time. */
enum { MASTER_SILENT_MS = 5000 };

/* Returns whether the master is connected and has been heard from recently. */
bool master_is_responsive(const struct gate_member *m);

struct quorum_margin {
    unsigned voters, needed;
    unsigned available; /* The voters that are responsive and could restart. */
};
/* A lack of margin is no problem by itself, because a cluster may have one or two masters on purpose. */
struct quorum_margin cluster_health_margin(const struct gate_status *s);

/* Appends one line per problem, which says what is wrong and what to do, and returns the number of problems. The
 * problems of the queried master come first. A healthy cluster produces no output. */
unsigned cluster_health_put(const struct gate_status *s, struct buf *lines);
