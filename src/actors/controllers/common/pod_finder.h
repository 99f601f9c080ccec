/* Finds the pods that a new selector may match, without trying every pod of its namespace.
 *
 * An index of all labels would cost memory for every pod of the cluster. So a namespace is indexed only
 * after it was scanned several times while it had many pods, and its index is dropped when keeping it up to
 * date has cost more than building it again would. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_POD_FINDER_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_POD_FINDER_H

#include "actors/objects/world/world.h"
#include "base/map.h"
#include "kube/selector/selector.h"

enum {
    POD_FINDER_MANY_PODS = 128, /* A namespace with fewer pods is always scanned. */
    POD_FINDER_SCANS = 8,       /* Building the index costs about as much as this many scans. */
};

struct pod_finder {
    struct world *world;
    const struct subscriber *subscriber; /* Only pods that it was told of are found. */
    struct map namespaces;
};

void pod_finder_init(struct pod_finder *f, struct world *w, const struct subscriber *s);
/* Frees the indexes. The owner also calls this after the world was replaced. */
void pod_finder_clear(struct pod_finder *f);
/* The owner passes on every change of a pod. Either version may be NULL. */
void pod_finder_changed(struct pod_finder *f, const struct object *before,
                        const struct object *after);

/* Calls `fn`, in the order of their names, for all pods that the selector matches and possibly for others.
 * Returns true if it was called for every pod of the namespace. */
typedef void pod_finder_fn(void *ctx, struct object *pod);
bool pod_finder_each(struct pod_finder *f, istr ns, const struct selector *selector,
                     pod_finder_fn *fn, void *ctx);

#endif
