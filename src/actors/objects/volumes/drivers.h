/* What the objects of the Container Storage Interface say, for controllers and the scheduler. Core thread only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_VOLUMES_DRIVERS_H
#define LOGSHIP_ACTORS_OBJECTS_VOLUMES_DRIVERS_H

#include "actors/objects/world/world.h"

struct driver_kinds {
    const struct kind *driver, *node, *capacity, *attachment;
};
struct driver_kinds driver_kinds(void);

/* The driver of a PersistentVolume; empty: it is of another type, or `volume` is NULL. */
struct str volume_driver(const struct object *volume);
/* The volume that is bound to the claim, or NULL. */
struct object *volume_of_claim(struct world *w, const struct object *claim);

/* In whose name volumes are attached, and the Node's status.volumesAttached is written. */
#define ATTACH_USER "system:serviceaccount:kube-system:attachdetach-controller"
/* The taint by which somebody who knows says that the machine is off, or MP_END. */
struct mp node_out_of_service(const struct object *node);

#endif
