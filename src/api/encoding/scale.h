/* Converts between an object and its autoscaling/v1 Scale, which holds its replica counts. For a custom resource, the
 * CRD names the fields that hold those counts. */
#pragma once

#include "proto/object/object.h"

/* Returns the path of the field that holds the desired replica count, such as "spec.replicas". */
const char *scale_replicas_path(const struct kind_version *version);
/* Appends the object's Scale, as msgpack. */
void scale_put_doc(const struct kind_version *version, const struct object *o, struct buf *out);
/* If a custom resource lacks the field that should hold its desired replica count, returns that field's path. Otherwise
 * returns NULL. */
const char *scale_missing_path(const struct kind_version *version, const struct object *o);
/* Appends `whole`, an object in its Kubernetes form, with the replica count taken from `scale`. For a built-in kind,
 * returns E_INVALID if the count is negative, too large or not an integer. */
int scale_apply(const struct kind_version *version, struct mp whole, struct mp scale,
                struct buf *out, struct error *err);
