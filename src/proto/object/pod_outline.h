/* The outline of a running pod has what it occupies and refers to, and what others see of it. The rest of its spec is
 * in its controller's template too, and is most of the bytes of a cluster. These functions do no I/O. */
#pragma once

#include "proto/object/object.h"

/* With this header, a list has outlines. Its value is the `owners` of pod_has_outline. */
#define OUTLINE_PODS_HEADER "Outline-Pods-Of"

/* Returns whether the pod is ready, and its controller is of one of these kinds of the API group "apps". Spaces
 * separate the kinds. */
bool pod_has_outline(const struct object *pod, struct str owners);
/* These functions return new documents. */
struct doc *pod_outline_body(const struct object *pod);
struct doc *pod_outline_status(const struct object *pod);
