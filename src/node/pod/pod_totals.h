/* The totals of a pod's resources, which real and simulated nodes report in the pod's status. A pod-level amount takes
 * the place of the containers' sum, and the overhead is included. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Appends the value of status.allocatedResources, or nothing if the pod requests nothing. */
void pod_totals_put_allocated(struct mp spec, struct buf *out);
/* Appends the value of status.resources, which has only the resources of the pod's cgroup. */
void pod_totals_put_resources(struct mp spec, struct buf *out);
