/* Copies the zone and region labels of a node to its pods, so that containers can read them through the downward API.
 * This code does no I/O. */
#pragma once

#include "actors/objects/world/world.h"

/* Takes over the reference to a pod's body, and returns a reference to a body that has the node's zone and region
 * labels. Returns the same document if the node is unknown or has no labels to add. */
struct doc *pod_with_topology(struct world *w, struct doc *body, istr node);
