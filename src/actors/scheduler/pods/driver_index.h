/* What the scheduler knows of CSI drivers: which nodes have them, how many volumes each node takes and has, and
 * where there is room for new volumes. Core thread only. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_DRIVER_INDEX_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_DRIVER_INDEX_H

#include "actors/objects/volumes/drivers.h"

struct driver_index {
    struct world *world;
    struct driver_kinds kinds;
    struct map claims;     /* node -> the claims of its pods */
    struct map registered; /* driver -> on how many nodes */
    struct map rooms;      /* class, and a label that a node must have -> CSIStorageCapacities */
    uint64_t rooms_version;
};
void driver_index_restored(struct driver_index *x, struct world *w); /* without pods */
void driver_index_free(struct driver_index *x);
/* For a change of a CSINode or a CSIStorageCapacity. */
void driver_index_changed(struct driver_index *x, const struct change *c);
/* The pod's claims count on the node (sign 1), or no longer (-1). True: the node has a limit of volumes, so pods
 * may fit there otherwise now. */
bool driver_index_use(struct driver_index *x, istr node, istr ns, struct str pod,
                      struct mp pod_spec, int sign);

bool driver_is_registered(const struct driver_index *x, struct str name); /* on any node */
/* The driver that has or will make the claim's volume; empty: none. */
struct str driver_of_claim(const struct driver_index *x, const struct object *claim);

/* What a pod needs of one driver. */
struct driver_need {
    char name[64];
    bool somewhere; /* some node has it */
    uint32_t claims;
    /* Those of them that other pods use, too: a node that has one already needs no room for it. */
    struct object **shared;
    uint32_t shared_count;
};
enum driver_obstacle { DRIVER_FITS, DRIVER_OLD_AGENT, DRIVER_MISSING, DRIVER_FULL };
enum driver_obstacle driver_obstacle(const struct driver_index *x, const struct driver_need *need,
                                     const struct object *node);

/* Does the class's driver say where it has room? */
bool driver_tells_room(const struct driver_index *x, const struct object *class);
bool driver_has_room(const struct driver_index *x, const struct object *class, int64_t bytes,
                     const struct object *node);

#endif
