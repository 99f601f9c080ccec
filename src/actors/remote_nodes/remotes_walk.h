/* Walks through the nodes that are connected to this leader, one step at a time. Core thread only. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_WALK_H
#define LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_WALK_H

#include "base/str.h"

struct remotes;

/* The node that follows `name`, or the first one for NULL. Returns NULL after the last. It need not be connected. */
istr remotes_after(struct remotes *r, istr name);
/* The address from which the node's agent is connected: "" if that is unknown, NULL if it is not connected. */
const char *remotes_agent_address(struct remotes *r, istr name);

#endif
