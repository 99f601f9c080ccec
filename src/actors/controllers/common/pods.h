/* Pod predicates and sort orders that several controllers share. */
#pragma once

#include "proto/object/condition.h"
#include "proto/object/finalizers.h"
#include "proto/object/pod.h"

/* Returns whether the pod counts as a replica, which means that it has not finished and is not being deleted. */
static inline bool pod_is_active(const struct object *pod)
{
    return !pod->deleted_s && !pod_is_finished(pod);
}

/* This finalizer keeps a pod until its Job has counted the pod's result. */
#define JOB_TRACKING_FINALIZER "batch.kubernetes.io/job-tracking"
static inline bool pod_is_tracked(const struct object *pod)
{
    return body_has_finalizer(pod->body, JOB_TRACKING_FINALIZER);
}

/* Returns whether the pod has been ready for at least `min_s` seconds (spec.minReadySeconds). `now_s` is the wall clock
 * time, which is compared with the time in the pod's status. Sets *left_s to the time that a ready pod still has to
 * wait, and to 0 in all other cases. */
bool pod_is_available(const struct object *pod, int64_t min_s, int64_t now_s, int64_t *left_s);

/* Sorts the pods by their creation revision, oldest first. Use it for lists that come from a hash table, whose order
 * differs between processes and must not determine the order of commands. */
void pods_sort_by_age(struct object **pods, size_t count);

/* Sorts the pods into the order in which Kubernetes deletes them when it scales down, with the least useful pods
 * first. */
void pods_rank(struct object **pods, size_t count);
