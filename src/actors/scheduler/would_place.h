/* Asks a scheduler that is not running turns where it would place a pod. This is used when history is replayed with
 * hypothetical changes. */
#pragma once

#include "actors/scheduler/scheduler.h"

/* Sets *node to the node that the pod would get, or to NULL if it fits nowhere. Preemption is not considered. Returns
 * false if the pod is not pending in this scheduler. */
bool scheduler_would_place(struct scheduler *s, const struct object *pod, istr *node);
