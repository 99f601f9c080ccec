/* Makes kind-specific adjustments to the document of a create or update, after defaulting and before validation. An
 * update keeps the values that the cluster has allocated and the client omitted, and loses the fields that no longer
 * apply. Kubernetes does this in PrepareForCreate and PrepareForUpdate. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* This annotation counts the changes to a DaemonSet's pod template. */
#define TEMPLATE_GENERATION "deprecated.daemonset.template.generation"

/* Appends the adjusted `doc`. `old` is the stored document, or MP_END if the object is new, and both are in the stored
 * form. Returns false and appends nothing if no adjustment is needed. */
bool adjust_write(const struct kind *kind, struct mp doc, struct mp old, struct buf *out);
/* Works like adjust_write, but with the legacy behavior that a Service also loses a field that no longer applies if the
 * same update changes it. */
bool adjust_write_legacy(const struct kind *kind, struct mp doc, struct mp old, struct buf *out);

/* Appends the key-value pairs of a merge patch that adjusts the spec of a Service, and returns their number. It is
 * implemented in adjust_service.c and is private to adjust*.c. */
uint32_t adjust_service(struct mp spec, struct mp old, struct buf *patch);
uint32_t adjust_service_legacy(struct mp spec, struct mp old, struct buf *patch);
