/* Decides whether a pod keeps a value that an undo reverts, so that the undo has no effect on it until it is replaced.
 * This module does no I/O. */
#pragma once

#include "history/versions/undo/steps.h"

bool listed_pod_is_ready(struct mp pod);
/* Returns false if the pod has finished or is being deleted. */
bool listed_pod_is_active(struct mp pod);

struct pod_workload {
    struct str kind, name; /* Both are empty if the pod has no controller that would replace it. */
};
/* Returns the pod's controller, or the Deployment if that is one of its ReplicaSets. */
struct pod_workload pod_workload_of(struct mp pod);

/* Returns whether any pod can be stale because of this step. They are in the step's namespace, if it has one. */
bool undo_step_reaches_pods(const struct undo_step *step);
/* Returns whether the step reverts the pod's template, and the pod's controller will replace it without help. */
bool undo_step_rolls_pod(const struct undo_step *step, struct mp pod);

/* Returns the template from which the pod's controller creates pods, or MP_END if it is unknown. */
typedef struct mp pod_template_fn(void *ctx, struct mp pod);
/* Returns whether the pod keeps a value that the step reverts, and appends the reason if so. */
bool undo_pod_is_stale(const struct undo_step *step, struct mp pod, pod_template_fn *template_of,
                       void *ctx, struct buf *reason);
