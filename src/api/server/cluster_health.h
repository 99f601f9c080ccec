/* What is wrong with the cluster, as one master sees it. Pure. */
#ifndef LOGSHIP_API_SERVER_CLUSTER_HEALTH_H
#define LOGSHIP_API_SERVER_CLUSTER_HEALTH_H

#include "actors/system/gate_status.h"
#include "base/buf.h"

enum { MASTER_SILENT_MS = 5000 }; /* longer than a restart takes */

/* Connected, and heard of lately. */
bool master_answers(const struct gate_member *m);

/* Appends a line for each problem: what is wrong, and what to do. Those that the asked master has itself come
 * first. Nothing: all is well. Returns their number. */
unsigned cluster_health_put(const struct gate_status *s, struct buf *lines);

#endif
