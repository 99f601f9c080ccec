/* Nodes that are not ready or report a shortage, for the status of every master.
 *
 * A subscriber that keeps the names of these nodes only, so that asking for them costs nothing in a
 * cluster with 100,000 healthy ones. Core thread only. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_NODE_PROBLEMS_H
#define LOGSHIP_ACTORS_REMOTE_NODES_NODE_PROBLEMS_H

#include "actors/system/gate_status.h"

struct node_problems;
struct world;

struct node_problems *node_problems_new(struct world *w); /* subscribes to the world */
void node_problems_free(struct node_problems *t);
/* Fills in status->nodes. */
void node_problems_report(const struct node_problems *t, struct gate_status *status);

#endif
