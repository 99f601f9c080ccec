/* Maps the revision that created a pod to the pod's UID. The scheduler identifies pods by that revision, from which the
 * UID can normally be computed. In a fork, however, older pods have UIDs from the original cluster, so those are stored
 * here. This code does no I/O. */
#pragma once

#include "actors/objects/world/world.h"

struct pod_uids { /* A zeroed struct is an empty table. */
    /* Pods created at or after this revision have UIDs of this cluster. It is 0 until such a pod has been seen. */
    uint64_t own_from;
    /* Maps the created_revision of each older pod to a reference to its ident. */
    struct map older;
};
void pod_uids_add(struct pod_uids *u, const struct world *w, const struct object *pod);
void pod_uids_remove(struct pod_uids *u, const struct object *pod);
void pod_uids_clear(struct pod_uids *u);
struct uid pod_uids_find(const struct pod_uids *u, const struct world *w,
                         uint64_t created_revision);
