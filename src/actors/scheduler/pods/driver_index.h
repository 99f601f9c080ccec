/* The scheduler's index of CSI drivers. It tracks which nodes have each driver, how many volumes each node allows and
 * uses, and where there is capacity for new volumes. Only the core thread may use it. */
#pragma once

#include "actors/objects/volumes/drivers.h"

struct driver_index {
    struct world *world;
    struct map claims; /* Maps a node's name to the claims that its pods use. */
    /* Maps a driver's name to the number of nodes on which it is registered. */
    struct map registered;
    /* Maps a StorageClass and a required node label to the matching CSIStorageCapacities. */
    struct map rooms;
    uint64_t rooms_version;
};
/* Empties the index. The caller fills it with driver_index_changed and driver_index_use. */
void driver_index_restored(struct driver_index *x, struct world *w);
void driver_index_free(struct driver_index *x);
/* Updates the index for a change to a CSINode or a CSIStorageCapacity. */
void driver_index_changed(struct driver_index *x, const struct change *c);
/* Adds the pod's claims to the node if `sign` is 1, or removes them if it is -1. Returns true if the node has a volume
 * limit, in which case the set of pods that fit there may have changed. */
bool driver_index_use(struct driver_index *x, istr node, istr ns, struct str pod,
                      struct mp pod_spec, int sign);

/* Returns whether the driver is registered on any node. */
bool driver_is_registered(const struct driver_index *x, struct str name);
/* Returns the CSI driver that provides or will provision the claim's volume, or an empty string if there is none. */
struct str driver_of_claim(const struct driver_index *x, const struct object *claim);

/* A pod's requirements for one CSI driver. */
struct driver_need {
    char name[64];
    bool somewhere;   /* The driver is registered on at least one node. */
    bool is_required; /* Its CSIDriver has preventPodSchedulingIfMissing. */
    uint32_t claims;
    /* The pod's claims for this driver that other pods also use. Such a claim does not count again toward the volume
     * limit of a node that already has it. */
    struct object **shared;
    uint32_t shared_count;
};
bool driver_is_required(const struct driver_index *x, struct str name);
enum driver_obstacle { DRIVER_FITS, DRIVER_OLD_AGENT, DRIVER_MISSING, DRIVER_FULL };
enum driver_obstacle driver_obstacle(const struct driver_index *x, const struct driver_need *need,
                                     const struct object *node);

/* Returns whether the class's CSI driver publishes its storage capacity. */
bool driver_reports_capacity(const struct driver_index *x, const struct object *class);
bool driver_has_capacity(const struct driver_index *x, const struct object *class, int64_t bytes,
                         const struct object *node);
