/* Nodes that are not ready or report a shortage, for the status of every master.
 *
 * A subscriber that keeps the names of these nodes only, so that asking for them costs nothing in a
 * cluster with 100,000 healthy ones. Core thread only. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_NODE_TROUBLES_H
#define LOGSHIP_ACTORS_REMOTE_NODES_NODE_TROUBLES_H

#include "actors/system/gate_status.h"

struct node_troubles;
struct world;

struct node_troubles *node_troubles_new(struct world *w); /* subscribes to the world */
void node_troubles_free(struct node_troubles *t);
/* Fills in status->nodes. */
void node_troubles_report(const struct node_troubles *t, struct gate_status *status);

#endif
