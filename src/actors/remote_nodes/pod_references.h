/* Finds the ConfigMaps and Secrets that a pod refers to. This code does no I/O. */
#pragma once

#include "proto/object/object.h"

/* pod_references_each calls this function for each reference. The same name may be reported more than once. `name`
 * points into the pod's spec. */
typedef void pod_reference_fn(void *ctx, const struct kind *kind, struct str name);
void pod_references_each(struct mp spec, pod_reference_fn *fn, void *ctx);
