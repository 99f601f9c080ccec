/* Asks a scheduler that has no turns where a pod would go, for trials of the past. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_WOULD_PLACE_H
#define LOGSHIP_ACTORS_SCHEDULER_WOULD_PLACE_H

#include "actors/scheduler/scheduler.h"

/* *node: NULL if the pod fits nowhere; nobody is evicted for it. False: the pod does not wait for this scheduler. */
bool scheduler_would_place(struct scheduler *s, const struct object *pod, istr *node);

#endif
