/* Fields that have an owner in Kubernetes, but may lack one here: controllers record no owners for
 * a status, and earlier releases recorded none for controllers or for empty objects. Pruning asks
 * for these fields, so that it has the same result as if they had their owners. Internal to
 * src/kube/apply. */
#ifndef LOGSHIP_KUBE_APPLY_APPLY_UNOWNED_H
#define LOGSHIP_KUBE_APPLY_APPLY_UNOWNED_H

#include "kube/apply/apply_prune.h"

/* Returns the fields that the cluster may have written, and that the last configuration did not
 * have: the status, finalizers, owner references, and labels and annotations of kubernetes.io. */
struct fieldset unowned_of_cluster(const struct prune *p, struct mp merged);
/* Returns the empty objects without an owner that the new configuration replaces with an
 * alternative, such as `emptyDir: {}` in a volume that gets a `configMap`. The last configuration
 * must be of the applier's version. */
struct fieldset unowned_replaced(const struct prune *p);

#endif
