/* Tracks which nodes may have each CSI volume mounted, by indexing status.volumesInUse of all Nodes. A node with the
 * out-of-service taint counts as having no mounts, because its machine is powered off. Only the core thread may use the
 * index. */
#pragma once

#include "actors/objects/world/world.h"

struct mounted_volumes {
    /* Maps a volume's name, as it appears in volumesInUse, to its struct mounted_volume. */
    struct map by_name;
};

/* Frees the contents and leaves the index empty and usable. */
void mounted_volumes_free(struct mounted_volumes *m);
/* Updates the index for a change to a Node. Returns true if a volume that was passed to mounted_volumes_await is no
 * longer mounted on any node. */
bool mounted_volumes_changed(struct mounted_volumes *m, const struct change *change);
/* Returns the alphabetically first node that has the PersistentVolume in use, or NULL if there is none. If there is
 * one, mounted_volumes_changed later reports when the volume is unmounted everywhere. */
istr mounted_volumes_await(struct mounted_volumes *m, const struct object *volume);
