/* Taints keep pods away from a node unless they tolerate them. Pure. */
#ifndef LOGSHIP_KUBE_SELECTOR_TAINTS_H
#define LOGSHIP_KUBE_SELECTOR_TAINTS_H

#include "proto/codec/mp.h"

/* Whether this toleration is for this taint. */
bool toleration_matches(struct mp toleration, struct mp taint);
/* Whether the tolerations tolerate this taint. */
bool taints_tolerated(struct mp tolerations, struct mp taint);
/* The first taint (NoSchedule, NoExecute) that is not tolerated, or MP_END. */
struct mp taints_repelling(struct mp taints, struct mp tolerations);
/* How many PreferNoSchedule taints are not tolerated. */
unsigned taints_to_avoid(struct mp taints, struct mp tolerations);
/* Whether the pod may run on a cordoned node. */
bool taints_tolerate_cordon(struct mp tolerations);
/* Whether it may run on a node that is not ready, or does not answer: even before the node has its
 * taint. */
bool taints_tolerate_unready(struct mp tolerations, bool unreachable);

#endif
