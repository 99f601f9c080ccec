/* Determines on which nodes a pod's volumes allow it to run. With a bound PersistentVolumeClaim, the pod can run only
 * where the PersistentVolume's node affinity and its zone and region labels allow. With a WaitForFirstConsumer claim,
 * it can run where a suitable volume exists or can be provisioned. This code reads the world and runs on the core
 * thread. */
#pragma once

#include "actors/scheduler/pods/delayed_claims.h"
#include "actors/scheduler/pods/pod_view.h"

enum { HOLDERS_MAX = 8 };

struct pod_volumes {
    /* The reason why the pod cannot run on any node yet, such as 'persistentvolumeclaim "x" not found', or NULL if
     * there is none. */
    char *problem;
    /* If the only problem is that other pods hold ReadWriteOncePod claims, these are the revisions that created those
     * pods. Otherwise there are none. */
    uint64_t holders[HOLDERS_MAX];
    uint32_t holder_count;
    /* References to the bodies of the pod's PersistentVolumes that are restricted to certain nodes. */
    struct doc **places;
    uint32_t count;
    /* The WaitForFirstConsumer claims, smallest first. Claims that any node can satisfy are omitted. */
    struct delayed_claim *delayed;
    uint32_t delayed_count;
    const struct object **taken; /* Scratch space for delayed_claims_allow. */
    struct driver_need *drivers;
    uint32_t driver_count;
    const struct driver_index *index;
    struct digest digest; /* A digest of all the constraints in this struct. */
};

/* Returns whether any element of a pod's spec.volumes is a claim or an inline CSI volume. */
bool volumes_claimed(struct mp volumes);
/* Returns whether the claim counts as bound. As in Kubernetes, the annotation BIND_COMPLETED is enough. */
bool volumes_claim_is_settled(struct world *w, const struct object *claim);
void volumes_read(const struct volume_source *from, const struct object *pod,
                  struct pod_volumes *out);
void volumes_free(struct pod_volumes *v);

/* These functions return whether the node can use all of the pod's volumes, judging by node affinity, by zone labels
 * and by WaitForFirstConsumer claims, respectively. volumes_allow_affinity also returns false for every node if
 * v->problem is set. */
bool volumes_allow_affinity(const struct pod_volumes *v, const struct object *node);
bool volumes_allow_zone(const struct pod_volumes *v, const struct object *node);
bool volumes_allow_delayed(const struct pod_volumes *v, const struct object *node);
/* Returns the first problem that one of the pod's CSI drivers has on this node, or DRIVER_FITS. If `driver` is not
 * NULL, *driver is set to that driver's name. */
enum driver_obstacle volumes_driver_obstacle(const struct pod_volumes *v, const struct object *node,
                                             const char **driver);
static inline bool volumes_allow(const struct pod_volumes *v, const struct object *node)
{
    return volumes_allow_affinity(v, node) && volumes_allow_zone(v, node) &&
           volumes_allow_delayed(v, node) && volumes_driver_obstacle(v, node, NULL) == DRIVER_FITS;
}

/* The scheduler's view of a pod that has claims, together with its volume constraints. */
struct pod_with_claims {
    /* A copy of the pod's view, whose `volumes` and `shape` include the volume constraints. */
    struct pod_view view;
    struct pod_volumes volumes;
    char name[]; /* The pod's name, which is part of the names of its ephemeral claims. */
};
struct pod_with_claims *pod_with_claims_new(const struct volume_source *from,
                                            const struct object *pod, const struct pod_view *view);
void pod_with_claims_free(struct pod_with_claims *c); /* `c` may be NULL. */
