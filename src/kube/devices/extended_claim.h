/* The claim through which a pod gets extended resources from DeviceClasses. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* An extended resource, and the DeviceClass that provides it. */
struct class_resource {
    struct str name, class;
};

/* Appends the claim's spec and the pod's requestMappings for these resources, which must be sorted by name. The
 * requests have the names and sizes that Kubernetes gives them. Nothing is appended if no container requests any. */
void extended_claim_write(struct mp pod_spec, const struct class_resource *resources, size_t count,
                          struct buf *spec, struct buf *mappings);
/* Returns whether a stored spec has the requests of one that extended_claim_write has made. Admission may have added
 * other fields to it. */
bool extended_claim_has_requests(struct mp stored, struct mp spec);
