/* The table of pod views (pod_view.h). Pods with the same namespace, labels, owner and spec share one view, even if
 * their bodies differ, for example in an annotation. Each body caches a reference to its view (`view` in doc.h), so a
 * view stays valid for as long as the body and the table exist. Only the core thread may use the table. */
#pragma once

#include "actors/scheduler/pods/pod_view.h"

struct pod_views {
    struct hash_set all;
    /* For each namespace, owner and spec, a view without labels, from which those in `all` are derived and which they
     * own. One spec often has several sets of labels, because a binding adds the node's topology labels. */
    struct hash_set originals;
    size_t sweep_at;
};

void pod_views_init(struct pod_views *t);
void pod_views_free(struct pod_views *t);
const struct pod_view *pod_views_get(struct pod_views *t, istr ns, struct doc *body);
/* Returns the view of a pod that is bound to a node. While the pod is being resized, its requests are the maximum of
 * the desired, allocated and actual values. */
const struct pod_view *pod_views_get_bound(struct pod_views *t, const struct object *pod);
/* Checks the next `slots` slots of the table, and frees the views that no body uses any longer. */
void pod_views_sweep(struct pod_views *t, size_t slots);
