/* Supports the in-place resize of pods by comparing and combining the resources of two versions of a pod. These
 * functions do no I/O.
 *
 * Three amounts can differ while a pod is being resized: the desired amount in its spec, the amount that its node has
 * allocated (allocatedResources in the status), and the actual amount of the running container (resources in the
 * status). */
#pragma once

#include "proto/object/object.h"

#define CONDITION_RESIZE_PENDING     "PodResizePending"
#define CONDITION_RESIZE_IN_PROGRESS "PodResizeInProgress"
/* Nodes list these feature names in status.declaredFeatures. */
#define FEATURE_RESIZE_POD_LEVEL       "InPlacePodLevelResourcesVerticalScaling"
#define FEATURE_RESIZE_INIT_CONTAINERS "InPlacePodVerticalScalingInitContainers"

/* The resources that a resize can change. */
enum resizable { RESIZABLE_CPU, RESIZABLE_MEMORY, RESIZABLE_COUNT };
extern const char *const resizable_names[RESIZABLE_COUNT];

/* Returns whether two containers, or two pod specs, have the same `resources` field. */
bool resize_same_resources(struct mp now, struct mp old);
/* Returns whether two containers, or two pod specs, have the same `resources` apart from CPU and memory. */
bool resize_keeps_other_resources(struct mp now, struct mp old);
/* Returns whether two specs of one pod differ in the pod-level resources or in those of any container. */
bool resize_changes_pod(struct mp spec, struct mp old_spec);

/* Appends a copy of `spec` in which the resources and resize policies of the pod and of each container are taken from
 * `from`. If a container in `from` has a different name than the one at the same position in `spec`, it is copied
 * whole, so that validation sees the difference. */
void resize_put_spec(struct mp spec, struct mp from, struct buf *out);

/* Returns a new reference to `body` with its resources replaced by those that the pod occupies on its node. For each
 * request and limit, that is the largest of the desired, allocated and actual amounts. An infeasible resize will never
 * happen, so its desired amounts are ignored. `pod` supplies the status. */
struct doc *resize_held_body(const struct object *pod, struct doc *body);

/* Returns whether the pod may have been resized. A pod whose spec has never changed occupies exactly the resources in
 * its spec. */
static inline bool resize_may_have_occurred(const struct object *pod)
{
    return pod->generation > 0;
}
