/* The observedGeneration in the PodScheduled condition of a pod that fits on no node.
 *
 * Folding an Unschedulable event stores no generation, and that must not change, or old logs and older masters would
 * arrive at other digests. A condition without one therefore stands for the pod's first generation, and clients are
 * shown that. For later generations, the log has the whole status. */
#pragma once

#include "proto/object/object.h"

/* Returns the PodScheduled condition if it says that the pod is unschedulable, and MP_END otherwise. */
struct mp unschedulable_condition(struct object_status status);
/* Returns whether the pod's current generation has been reported as unschedulable. */
bool unschedulable_is_current(const struct object *pod);
/* Returns a new reference to the whole status, with this generation in its PodScheduled condition. */
struct doc *unschedulable_with_generation(struct object_status status, uint32_t generation);
/* Returns a new reference to the status that clients see, or NULL if that is the stored one. */
struct doc *unschedulable_shown_status(const struct object *o);
/* Takes over the reference to `status`, and returns it with the observedGeneration of one condition set. */
struct doc *status_observe_condition(struct doc *status, const char *type, uint32_t generation);
