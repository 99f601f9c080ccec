/* Tracks the ownership of the replica count when it is written through the scale subresource.
 *
 * The write is tracked on a Scale object, whose managers are those that own the replica count of the scaled object. The
 * resulting ownership is then copied back to the scaled object. This module does no I/O. */
#pragma once

#include "kube/apply/managed.h"

struct scaled_object {
    struct writer writer; /* The writer of the scaled object, with the subresource "scale". */
    struct mp doc;        /* The scaled object before the write, with its managedFields. */
    /* The path of the replica count in the writer's version, such as "spec.replicas". */
    const char *replicas_path;
};

/* Returns the writer for the Scale object that corresponds to the writer of the scaled object. */
struct writer managed_scale_writer(const struct writer *of_object);
/* Appends the managedFields of the Scale object, or nothing if no manager owns the replica count. */
void managed_to_scale(const struct scaled_object *o, struct buf *out);
/* Appends the new managedFields of the scaled object, or nothing if there are none. `of_scale` is the managedFields
 * list of the Scale object after the write. */
void managed_from_scale(const struct scaled_object *o, struct mp of_scale, struct buf *out);
/* Tracks an update of the Scale object to `replicas`, and appends the new managedFields of the scaled object. */
void managed_track_scale(const struct scaled_object *o, int64_t replicas, struct buf *out);
