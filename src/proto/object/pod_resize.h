/* In-place resize of pods: compares and combines the resources of two versions of a pod. Pure.
 *
 * Three amounts can differ while a pod is resized: the desired one in its spec, the one that its
 * node has allocated (allocatedResources in the status), and the actual one of the running
 * container (resources in the status). */
#ifndef LOGSHIP_PROTO_OBJECT_POD_RESIZE_H
#define LOGSHIP_PROTO_OBJECT_POD_RESIZE_H

#include "proto/object/object.h"

#define CONDITION_RESIZE_PENDING     "PodResizePending"
#define CONDITION_RESIZE_IN_PROGRESS "PodResizeInProgress"
/* Nodes list these in status.declaredFeatures. */
#define FEATURE_RESIZE_POD_LEVEL       "InPlacePodLevelResourcesVerticalScaling"
#define FEATURE_RESIZE_INIT_CONTAINERS "InPlacePodVerticalScalingInitContainers"

/* The resources that a resize can change. */
enum resizable { RESIZABLE_CPU, RESIZABLE_MEMORY, RESIZABLE_COUNT };
extern const char *const resizable_names[RESIZABLE_COUNT];

/* Whether two containers, or two pod specs themselves, have the same `resources`. */
bool resize_same_resources(struct mp now, struct mp old);
/* Whether their `resources` are the same apart from CPU and memory. */
bool resize_keeps_other_resources(struct mp now, struct mp old);
/* Whether two specs of one pod differ in the resources of the pod or of a container. */
bool resize_changes_pod(struct mp spec, struct mp old_spec);

/* Appends `spec` with the resources and resize policies that `from` has for the pod and for each
 * container. A container of `from` that has another name than the one at its position is taken
 * whole, so that validation sees it. */
void resize_put_spec(struct mp spec, struct mp from, struct buf *out);

/* Returns a new reference to `body` with the resources that the pod holds on its node: for each
 * request and limit, the largest of the desired, allocated and actual amounts. An infeasible resize
 * will never happen, so its desired amounts do not count. `pod` supplies the status. */
struct doc *resize_held_body(const struct object *pod, struct doc *body);

/* A pod whose spec has never changed holds exactly what its spec says. */
static inline bool resize_is_possible(const struct object *pod)
{
    return pod->generation > 0;
}

#endif
