/* A pod gets the zone and the region of its node as labels, so that its containers can read them
 * through the downward API. Pure. */
#ifndef LOGSHIP_ACTORS_OBJECTS_KINDS_POD_TOPOLOGY_H
#define LOGSHIP_ACTORS_OBJECTS_KINDS_POD_TOPOLOGY_H

#include "actors/objects/world/world.h"

/* Takes over the reference to a pod's body, and returns one to the body with the labels of this
 * node. That is the same document if the node is unknown, or has nothing to add. */
struct doc *pod_with_topology(struct world *w, struct doc *body, istr node);

#endif
