/* The scheduler names a pod by the revision that created it, from which its uid follows. Not so in a fork: there the
 * older pods have the uids of another cluster. These are kept here. Pure. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_POD_UIDS_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_POD_UIDS_H

#include "actors/objects/world/world.h"

struct pod_uids { /* {0} is an empty one */
    uint64_t
        own_from; /* pods of this revision and later ones are the cluster's own; 0: none is known */
    struct map older; /* struct ident, references, by created_revision */
};
void pod_uids_add(struct pod_uids *u, const struct world *w, const struct object *pod);
void pod_uids_remove(struct pod_uids *u, const struct object *pod);
void pod_uids_clear(struct pod_uids *u);
struct uid pod_uids_find(const struct pod_uids *u, const struct world *w,
                         uint64_t created_revision);

#endif
