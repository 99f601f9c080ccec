/* What several controllers ask about pods. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_PODS_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_PODS_H

#include "proto/object/condition.h"
#include "proto/object/finalizers.h"
#include "proto/object/pod.h"

/* It counts as a replica: it has not finished and is not being deleted. */
static inline bool pod_is_active(const struct object *pod)
{
    return !pod->deleted_s && !pod_is_finished(pod);
}

/* Its end is still to be counted by a Job. */
#define JOB_TRACKING_FINALIZER "batch.kubernetes.io/job-tracking"
static inline bool pod_is_tracked(const struct object *pod)
{
    return body_has_finalizer(pod->body, JOB_TRACKING_FINALIZER);
}

/* Whether the pod is ready, and has been for min_s seconds (spec.minReadySeconds). now_s: the wall
 * clock, to compare with logged times. *left_s: how long a ready pod still has to wait, else 0. */
bool pod_is_available(const struct object *pod, int64_t min_s, int64_t now_s, int64_t *left_s);

/* Oldest first, by the revision that created them. For lists that come from a hash table: its order
 * differs between processes, and must not decide in which order commands are sent. */
void pods_sort_by_age(struct object **pods, size_t count);

/* Those first that do the least, in Kubernetes' order: they are deleted when there are too many. */
void pods_rank(struct object **pods, size_t count);

#endif
