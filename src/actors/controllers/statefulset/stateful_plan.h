/* Decides which pods a StatefulSet creates and deletes next. It does no I/O.
 *
 * Each replica has an ordinal. With podManagementPolicy OrderedReady, pods are created in ascending and deleted in
 * descending order, one at a time, and an unavailable replica blocks all later steps. With Parallel, all steps are
 * taken at once.
 *
 * The plan has three stages. First, missing and failed pods are replaced. Second, surplus pods are deleted. Third, pods
 * with an old template are replaced, starting at the highest ordinal. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_STATEFULSET_STATEFUL_PLAN_H
#define LOGSHIP_ACTORS_CONTROLLERS_STATEFULSET_STATEFUL_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct object;

struct stateful_pod {
    int64_t ordinal;
    struct object *object;
    bool finished; /* The pod has failed or succeeded, so it must be replaced. */
    /* The pod finished right after its creation, so its replacement is delayed. */
    bool resting;
    bool deleting;  /* The pod is being deleted, and cannot be replaced until it is gone. */
    bool available; /* The pod has been ready for spec.minReadySeconds. */
    /* The pod has an old template and is due to be replaced by the rolling update. */
    bool outdated;
    bool idle; /* Some of the pod's containers have never run, or are waiting after a crash. */
};

struct stateful_view {
    int64_t first, end; /* The desired replicas have the ordinals first <= ordinal < end. */
    bool ordered;
    /* The number of replicas that may be unavailable during a rolling update. */
    int64_t max_unavailable;
    struct stateful_pod *pods;
    size_t count; /* The number of entries in `pods`, which is sorted by ordinal. */
};

struct stateful_step {
    int64_t ordinal;
    /* The pod to delete, or NULL if the step creates the pod with this ordinal. */
    struct object *doomed;
};

enum { STATEFUL_STEPS_MAX = 500 };
struct stateful_plan {
    struct stateful_step steps[STATEFUL_STEPS_MAX];
    unsigned count;
};

/* Computes the next steps, which can all be taken at once. The set must be planned again when they have completed. */
void stateful_plan_make(const struct stateful_view *v, struct stateful_plan *out);

#endif
