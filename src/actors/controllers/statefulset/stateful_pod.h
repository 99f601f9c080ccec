/* The pods of a StatefulSet, for code outside its controller. */
#pragma once

#include "proto/object/object.h"

/* Appends the pod with the ordinal 0 that the controller builds from the set's current template. */
void stateful_pod_put_first(const struct object *set, struct buf *out);
