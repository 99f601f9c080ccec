/* Where the volumes of a pod are: a pod that uses a bound PersistentVolumeClaim can only run where
 * the PersistentVolume allows it, by its node affinity or by the labels of its zone and region. If a
 * claim waits for the pod's node, the pod can run where there is a volume for it, or can be one.
 * Reads the world; core thread. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_VOLUMES_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_VOLUMES_H

#include "actors/scheduler/pods/delayed_claims.h"
#include "actors/scheduler/pods/pod_view.h"

struct pod_volumes {
    /* Why the pod can run nowhere yet: 'persistentvolumeclaim "x" not found'. NULL: it can */
    char *problem;
    /* The only trouble is that another pod has a claim for one pod only: the revision that created it. Else 0. */
    uint64_t holder;
    struct doc **places; /* references: the bodies of PersistentVolumes that are not everywhere */
    uint32_t count;
    struct delayed_claim *delayed; /* the smallest first; without those that any node can serve */
    uint32_t delayed_count;
    const struct object **taken; /* scratch space for delayed_claims_allow */
    struct driver_need *drivers;
    uint32_t driver_count;
    const struct driver_index *index;
    struct digest digest; /* of all this */
};

bool volumes_claimed(struct mp pod_spec); /* some volume comes from a claim, or a CSI driver */
void volumes_read(const struct volume_source *from, const struct object *pod,
                  struct pod_volumes *out);
void volumes_free(struct pod_volumes *v);

/* Whether the node has access to all of them. */
bool volumes_allow_affinity(const struct pod_volumes *v, const struct object *node);
bool volumes_allow_zone(const struct pod_volumes *v, const struct object *node);
bool volumes_allow_delayed(const struct pod_volumes *v, const struct object *node);
/* What keeps the first of their drivers from the node; *driver: its name. */
enum driver_obstacle volumes_driver_obstacle(const struct pod_volumes *v, const struct object *node,
                                             const char **driver);
static inline bool volumes_allow(const struct pod_volumes *v, const struct object *node)
{
    return volumes_allow_affinity(v, node) && volumes_allow_zone(v, node) &&
           volumes_allow_delayed(v, node) && volumes_driver_obstacle(v, node, NULL) == DRIVER_FITS;
}

/* What is known of a pod with claims. */
struct pod_with_claims {
    struct pod_view view; /* with its volumes, which are part of its shape */
    struct pod_volumes volumes;
    char name[]; /* of the pod, which is part of the names of its ephemeral claims */
};
struct pod_with_claims *pod_with_claims_new(const struct volume_source *from,
                                            const struct object *pod, const struct pod_view *view);
void pod_with_claims_free(struct pod_with_claims *c); /* or NULL */

#endif
