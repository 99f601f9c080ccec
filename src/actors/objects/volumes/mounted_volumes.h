/* Which nodes may have a volume of a CSI driver mounted: an index of the Nodes' status.volumesInUse.
 * A node with the taint out-of-service has none, since its machine is off. Core thread only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_VOLUMES_MOUNTED_VOLUMES_H
#define LOGSHIP_ACTORS_OBJECTS_VOLUMES_MOUNTED_VOLUMES_H

#include "actors/objects/world/world.h"

struct mounted_volumes {
    struct map by_name; /* as in volumesInUse -> struct mounted_volume */
};

void mounted_volumes_restored(struct mounted_volumes *m, struct world *w);
void mounted_volumes_free(struct mounted_volumes *m);
/* Takes a change of a Node. True: a volume that somebody awaits is no longer mounted anywhere. */
bool mounted_volumes_changed(struct mounted_volumes *m, const struct change *change);
/* The first node by name that lists the PersistentVolume, whose unmount is awaited from now on.
 * NULL: no node lists it. */
istr mounted_volumes_await(struct mounted_volumes *m, const struct object *volume);

#endif
