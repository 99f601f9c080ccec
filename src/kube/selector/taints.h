/* Matches the taints of a node against the tolerations of a pod. A taint keeps away all pods that do not tolerate it.
 * These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

bool toleration_matches(struct mp toleration, struct mp taint);
/* Returns whether any of the tolerations matches the taint. */
bool taints_tolerated(struct mp tolerations, struct mp taint);
/* Returns the first NoSchedule or NoExecute taint that is not tolerated, or MP_END if there is none. */
struct mp taints_first_untolerated(struct mp taints, struct mp tolerations);
/* Returns the number of PreferNoSchedule taints that are not tolerated. */
unsigned taints_count_untolerated_soft(struct mp taints, struct mp tolerations);
/* Returns whether a pod with these tolerations may be scheduled on a cordoned node. */
bool taints_tolerate_cordon(struct mp tolerations);
/* Returns whether a pod with these tolerations may be scheduled on a node that is not ready, or on an unreachable one
 * if `unreachable` is set. This works even before the node has received the corresponding taint. */
bool taints_tolerate_unready(struct mp tolerations, bool unreachable);
