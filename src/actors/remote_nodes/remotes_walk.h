/* Iterates over the nodes one at a time, to find those that are connected to this leader. Only the core thread may call
 * these functions. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_WALK_H
#define LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_WALK_H

#include "base/str.h"

struct remotes;

/* Returns the node after `name`, the first node if `name` is NULL, or NULL after the last node. The returned node is
 * not necessarily connected. */
istr remotes_after(struct remotes *r, istr name);
/* Returns the address from which the node's agent is connected. Returns "" if the address is unknown, and NULL if the
 * agent is not connected. */
const char *remotes_agent_address(struct remotes *r, istr name);

#endif
