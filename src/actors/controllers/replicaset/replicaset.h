/* The interface that the controller of ReplicaSets and ReplicationControllers offers to other controllers. */
#pragma once

#include "actors/objects/world/world.h"

/* Returns whether containers of the set may still be running because it has unfinished pods. This includes terminating
 * pods, which status.replicas does not count, and pods whose creation is in flight. It also returns true while the
 * controller has not caught up with the existing pods. */
bool replicaset_has_pods(const struct world *w, const struct uid *set);
