/* Helpers for reading the objects that belong to the Container Storage Interface (CSI), shared by the controllers and
 * the scheduler. Only the core thread may call them. */
#pragma once

#include "actors/objects/world/world.h"

/* Returns the CSI driver of a PersistentVolume. The result is empty if `volume` is NULL or is not a CSI volume. */
struct str volume_driver(const struct object *volume);
/* Returns the PersistentVolume that is bound to the claim, or NULL. */
struct object *volume_of_claim(struct world *w, const struct object *claim);

/* Returns whether the volumes of a CSI driver must be attached to a node before a pod can use them. */
bool driver_attaches(struct world *w, struct str name);
/* Returns whether the volume may be attached to several nodes at once. */
bool volume_is_for_many_nodes(const struct object *volume);

/* The user that attaches volumes and writes a Node's status.volumesAttached. */
#define ATTACH_USER "system:serviceaccount:kube-system:attachdetach-controller"
/* Returns the node's out-of-service taint, with which an operator confirms that the machine is powered off. The result
 * has the type MP_END if there is no such taint. */
struct mp node_out_of_service(const struct object *node);
