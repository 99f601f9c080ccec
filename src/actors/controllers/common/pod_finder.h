/* Finds the pods that a new selector may match, without testing every pod in its namespace.
 *
 * An index of all labels would cost memory for every pod in the cluster. A namespace is therefore indexed only after it
 * has been scanned several times while it had many pods. Its index is dropped when maintaining it has cost more than
 * rebuilding it would. Only the core thread may use a finder. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/map.h"
#include "kube/selector/selector.h"

enum {
    POD_FINDER_MANY_PODS = 128, /* A namespace with fewer pods is always scanned. */
    POD_FINDER_SCANS = 8,       /* Building the index costs about as much as this many scans. */
};

struct pod_finder {
    struct world *world;
    /* The finder returns only pods that have already been delivered to this subscriber. */
    const struct subscriber *subscriber;
    struct map namespaces;
};

void pod_finder_init(struct pod_finder *f, struct world *w, const struct subscriber *s);
/* Frees the indexes. It must also be called after the world has been replaced. */
void pod_finder_clear(struct pod_finder *f);
/* Updates the indexes, and must be called for every change of a pod. Either version may be NULL. */
void pod_finder_changed(struct pod_finder *f, const struct object *before,
                        const struct object *after);

/* A search calls a function in name order for all pods that a selector matches, and possibly for other pods too. It can
 * take several turns, and may miss pods that are created or relabeled after it began, which its owner learns of through
 * their changes. */
typedef void pod_finder_fn(void *ctx, struct object *pod);
struct pod_search;
struct work_item;
/* Returns NULL if there is nothing to find, because `selector` is NULL or no pod has been delivered yet. The selector
 * must outlive the search. */
struct pod_search *pod_search_begin(struct pod_finder *f, istr ns, const struct selector *selector);
/* Calls `fn` for a few more pods, and returns whether they were the last. */
bool pod_search_step(struct pod_search *s, pod_finder_fn *fn, void *ctx);
/* Calls `fn` for further pods. Returns false if the item has yielded, and otherwise ends the search. */
bool pod_search_continue(struct pod_search **search, struct work_item *item, pod_finder_fn *fn,
                         void *ctx);
/* Frees the search, if there is one, and sets *search to NULL. */
void pod_search_end(struct pod_search **search);
