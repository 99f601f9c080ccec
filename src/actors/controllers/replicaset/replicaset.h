/* The interface of the controller of ReplicaSets and ReplicationControllers. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_REPLICASET_REPLICASET_H
#define LOGSHIP_ACTORS_CONTROLLERS_REPLICASET_REPLICASET_H

#include "actors/objects/world/world.h"

/* Whether containers of the set may still run: it has pods that have not finished, also those that
 * are being deleted, which its status does not count. */
bool replicaset_has_pods(const struct world *w, const struct uid *set);

#endif
