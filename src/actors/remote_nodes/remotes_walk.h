/* Reads the index of nodes: which are connected to this leader, and which pods are bound to one. Only the core thread
 * may call these functions. */
#pragma once

#include "base/str.h"

struct object;
struct remotes;
struct world;

/* Returns the node after `name`, the first node if `name` is NULL or gone, or NULL after the last node. The returned
 * node is not necessarily connected. */
istr remotes_after(struct remotes *r, istr name);
/* Returns the address from which the node's agent is connected. Returns "" if the address is unknown, and NULL if the
 * agent is not connected. */
const char *remotes_agent_address(struct remotes *r, istr name);
/* Sets *pods to a new array of references to the node's pods in namespace `ns`, or in all namespaces if that is NULL.
 * They are sorted by namespace and name. Returns false if the world has no such index, as in a replay. */
bool remotes_list_pods(struct world *w, struct str node, istr ns, struct object ***pods,
                       size_t *count);
