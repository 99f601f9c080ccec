/* Tracks the nodes that are not ready or that report a problem such as memory pressure, for the status report of every
 * master.
 *
 * This subscriber stores only the names of those nodes, so a query is cheap even in a cluster with 100,000 healthy
 * nodes. Only the core thread may use it. */
#pragma once

#include "actors/system/gate_status.h"

struct node_problems;
struct world;

/* Creates the tracker and subscribes it to the world. */
struct node_problems *node_problems_new(struct world *w);
void node_problems_free(struct node_problems *t);
/* Fills in status->nodes with the numbers of all nodes, ready nodes and nodes with a problem, and with the conditions
 * of the alphabetically first GATE_NODES_MAX nodes that have a problem. */
void node_problems_report(const struct node_problems *t, struct gate_status *status);
/* Then adds the nodes whose agents are older than the version with this name. */
void node_problems_report_older(const struct node_problems *t, const char *version,
                                struct gate_status *status);
/* Returns the groups of node_networks.h, which this subscriber also maintains. */
const struct node_networks *node_problems_networks(const struct node_problems *t);
