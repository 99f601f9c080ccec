/* The owners of the number of replicas, when it is written through the scale subresource.
 *
 * Such a write is tracked on a Scale object, whose managers are those that own the replicas of the
 * scaled object. What it makes of them is then carried back to the scaled object. Pure. */
#ifndef LOGSHIP_KUBE_APPLY_MANAGED_SCALE_H
#define LOGSHIP_KUBE_APPLY_MANAGED_SCALE_H

#include "kube/apply/managed.h"

struct scaled_object {
    struct writer writer;      /* of the scaled object, with the subresource "scale" */
    struct mp doc;             /* before the write, with its managedFields */
    const char *replicas_path; /* in the writer's version, such as "spec.replicas" */
};

/* Returns the writer of the Scale. */
struct writer managed_scale_writer(const struct writer *of_object);
/* Appends the managedFields of the Scale, or nothing if nobody owns the replicas. */
void managed_to_scale(const struct scaled_object *o, struct buf *out);
/* Appends the managedFields of the object after a write that left the Scale with `of_scale`, or
 * nothing if it has none. */
void managed_from_scale(const struct scaled_object *o, struct mp of_scale, struct buf *out);
/* Tracks an update of the Scale to this number, and appends the same. */
void managed_track_scale(const struct scaled_object *o, int64_t replicas, struct buf *out);

#endif
