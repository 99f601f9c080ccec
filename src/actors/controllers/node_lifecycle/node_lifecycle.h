/* The interface of the node lifecycle controller, which detects nodes that have stopped sending heartbeats and evicts
 * their pods. */
#pragma once

#include "actors/objects/world/world.h"

/* Records a heartbeat of a node and creates the node's Lease if it is missing. It does nothing if the node does not
 * exist. `s` is the subscriber of the running node_lifecycle_controller. */
void node_lifecycle_heartbeat(struct subscriber *s, istr node, uint64_t now_ms);
/* Returns the number of ready nodes that have not sent a heartbeat to this leader yet, and appends the first few names
 * to `names`. */
size_t node_lifecycle_awaited(struct subscriber *s, struct buf *names);
