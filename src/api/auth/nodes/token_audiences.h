/* Says for which audiences a node may request the tokens of a pod, as Kubernetes' NodeRestriction does. Otherwise a
 * node could log in to any other service in the name of any of its pods. Only the core thread may call this. */
#pragma once

#include "actors/objects/world/world.h"

/* Returns whether one of the pod's projected volumes, or the CSI driver of one of its volumes, needs a token for this
 * audience. An empty audience means the API server. `missing` gets the first claim or driver that does not exist. */
bool pod_needs_audience(struct world *w, const struct object *pod, struct str audience,
                        struct buf *missing);
