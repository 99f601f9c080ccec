/* Decides which pods a StatefulSet creates and deletes next. It does no I/O.
 *
 * Each replica has an ordinal. With podManagementPolicy OrderedReady, pods are created in ascending and deleted in
 * descending order, one at a time, and an unavailable replica blocks all later steps. With Parallel, all steps are
 * taken at once.
 *
 * The plan has three stages. First, missing and failed pods are replaced. Second, surplus pods are deleted. Third, pods
 * with an old template are replaced, starting at the highest ordinal. */
#pragma once

#include "actors/controllers/common/pod_table.h"

/* The groups in a set's table of pods. */
enum stateful_group {
    STATEFUL_SETTLED, /* The first stage neither deletes this replica nor waits for it. */
    STATEFUL_SERVING, /* The replica is available and is not being deleted. */
    /* The second stage deletes this surplus pod, or waits until it is gone. */
    STATEFUL_SURPLUS,
    STATEFUL_SURPLUS_DOWN,  /* The surplus pod is unavailable or is being deleted. */
    STATEFUL_OUTDATED_UP,   /* The third stage replaces this available replica. */
    STATEFUL_OUTDATED_DOWN, /* The third stage replaces this unavailable replica. */
    /* The planner does not use the remaining groups. The next three are counted in the status. */
    STATEFUL_READY,
    STATEFUL_AVAILABLE,
    STATEFUL_UPDATED,
    STATEFUL_UNCHECKED, /* The pod's labels or claims may need a repair. */
    STATEFUL_GROUPS
};
static_assert((int)STATEFUL_GROUPS <= POD_TABLE_GROUPS, "the table has too few groups");

struct stateful_pod {
    struct pod_row row; /* The key is the pod's ordinal. */
    /* The wall clock time at which `resting` or `available` changes, or 0 if neither will. */
    int64_t due_s;
    struct tree_node timer; /* Links the pod into its set's timers while due_s is set. */
    bool finished;          /* The pod has failed or succeeded, so it must be replaced. */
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
    struct pod_table *pods;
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

/* Assigns the planner's groups. Call it when the pod has changed, or a field of the view that applies to it. */
void stateful_plan_classify(const struct stateful_view *v, struct stateful_pod *pod);
/* Computes the next steps, which can all be taken at once. The set must be planned again when they have completed. */
void stateful_plan_make(const struct stateful_view *v, struct stateful_plan *out);
