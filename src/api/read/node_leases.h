/* Fills in spec.renewTime when node Leases are read. That field is the time of the node's last heartbeat, which only
 * the leader knows. */
#pragma once

#include "api/server/core_access.h"

/* The callback of node_leases_read. It takes ownership of the array and its references. */
typedef void node_leases_fn(struct request *r, struct object **objects, size_t count,
                            uint64_t revision);

/* Queries the leader for the heartbeats of the nodes whose Leases are in `f`, and calls `then` with the updated
 * objects. If no leader responds, `then` gets the objects as they are stored. Returns false without calling `then` if
 * there is no node Lease to update. */
MUST_CHECK bool node_leases_read(struct request *r, struct fetch *f, node_leases_fn *then);
