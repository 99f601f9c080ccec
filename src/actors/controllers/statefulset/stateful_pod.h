/* The pods of a StatefulSet, for code outside its controller. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_STATEFULSET_STATEFUL_POD_H
#define LOGSHIP_ACTORS_CONTROLLERS_STATEFULSET_STATEFUL_POD_H

#include "proto/object/object.h"

/* Appends the pod with the ordinal 0 that the controller builds from the set's current template. */
void stateful_pod_put_first(const struct object *set, struct buf *out);

#endif
