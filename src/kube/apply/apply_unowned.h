/* Finds fields that have an owner in Kubernetes but may lack one in Logship. Controllers record no owners for a status,
 * and older versions recorded none for controllers or for empty objects. Pruning uses these fields to get the same
 * result as if they had their owners. This header is internal to src/kube/apply. */
#pragma once

#include "kube/apply/apply_prune.h"

/* Returns the fields that the cluster itself may have written and that were not in the applier's previous
 * configuration: the status, finalizers, owner references, and labels and annotations in the kubernetes.io domain. */
struct fieldset unowned_written_by_cluster(const struct prune *p, struct mp merged);
/* Returns the unowned empty objects that the new configuration replaces with an alternative, such as `emptyDir: {}` in
 * a volume that gets a `configMap`. The previous configuration must be in the applier's version. */
struct fieldset unowned_replaced(const struct prune *p);
