/* autoscaling/v1 Scale: the numbers of replicas of an object. A custom kind names the fields that
 * hold them in its definition. */
#ifndef LOGSHIP_API_ENCODING_SCALE_H
#define LOGSHIP_API_ENCODING_SCALE_H

#include "proto/object/object.h"

/* Returns the field with the wanted replicas, such as "spec.replicas". */
const char *scale_replicas_path(const struct kind_version *version);
/* Appends the object's Scale, as msgpack. */
void scale_put_doc(const struct kind_version *version, const struct object *o, struct buf *out);
/* The field that should hold the wanted replicas, if a custom object does not have it; else
 * NULL. */
const char *scale_missing_path(const struct kind_version *version, const struct object *o);
/* Appends `whole` (Kubernetes form) with the replicas of `scale`; E_INVALID: they are
 * negative, or no integer. */
int scale_apply(const struct kind_version *version, struct mp whole, struct mp scale,
                struct buf *out, struct error *err);

#endif
