/* Finds the container that a log, exec or attach request refers to. This code does no I/O, and its error messages are
 * the same as in Kubernetes. */
#pragma once

#include "proto/object/object.h"

/* Sets `container` to the container's name, which points into the pod. An empty `wanted` selects the pod's only
 * container. */
int pod_choose_container(const struct object *pod, struct str wanted, struct str *container,
                         struct error *err);
/* Returns an error unless the container has started and therefore has a log. If `previous` is set, it checks the
 * instance before the last restart. */
int pod_check_log(const struct object *pod, struct str container, bool previous, struct error *err);
