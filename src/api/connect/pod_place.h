/* Finds the container that a client means. Pure; the error texts are Kubernetes' own. */
#ifndef LOGSHIP_API_CONNECT_POD_PLACE_H
#define LOGSHIP_API_CONNECT_POD_PLACE_H

#include "proto/object/object.h"

/* Sets `container` to a slice of the pod. An empty `wanted` means the pod's only container. */
int pod_choose_container(const struct object *pod, struct str wanted, struct str *container,
                         struct error *err);
/* Has the container started, so that it has a log? `previous`: its instance before the last
 * restart. */
int pod_check_log(const struct object *pod, struct str container, bool previous, struct error *err);

#endif
