/* Explains why a pod fits on no node, in Kubernetes' wording. */
#pragma once

#include "actors/scheduler/ranking/placer.h"

/* Appends a message such as "0/5 nodes are available: 2 node(s) were unschedulable, 3 Insufficient cpu." The cost is
 * added to the placer's work counter. */
void placer_explain(struct placer *placer, const struct pod_view *pod, struct buf *out);
