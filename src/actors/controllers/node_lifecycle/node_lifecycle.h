/* The interface of the node lifecycle controller. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NODE_LIFECYCLE_NODE_LIFECYCLE_H
#define LOGSHIP_ACTORS_CONTROLLERS_NODE_LIFECYCLE_NODE_LIFECYCLE_H

#include "actors/objects/world/world.h"

/* s: what node_lifecycle_controller.start returned. Ignored for a node that does not exist. */
void node_lifecycle_heartbeat(struct subscriber *s, istr node, uint64_t now_ms);
/* See controllers_awaited_nodes. */
size_t node_lifecycle_awaited(struct subscriber *s, struct buf *names);

#endif
