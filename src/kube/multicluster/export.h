/* What one cluster tells the others about an exported Service: a spec, and the bodies of its EndpointSlices.
 *
 * The spec is a msgpack map with the fields of a ServiceImport's spec except `ips`, and with three more: `created`, the
 * ServiceExport's creation time in Unix seconds, and its exported `labels` and `annotations`.
 *
 * Another cluster is not trusted, and the commands of controllers are not validated. The functions that copy a spec or
 * a slice therefore write only fields that they have checked. */
#pragma once

#include "kube/multicluster/clusterset.h"

/* Appends the spec for a ServiceExport and its Service, which may be NULL. Returns NULL on success. Otherwise it
 * appends nothing, returns the reason for the condition Valid, and stores the message in `err`. */
const char *export_spec_make(const struct object *export, const struct object *service,
                             struct buf *out, struct error *err);
/* Appends a checked copy of a spec. Returns E_INVALID and appends nothing if the spec is invalid. */
int export_spec_copy(struct mp spec, struct buf *out, struct error *err);
/* Appends the addressType, ports and endpoints of an EndpointSlice, without anything that is invalid or that refers to
 * the pods and nodes of its cluster. Returns E_INVALID if the slice is too large or does not hold IP addresses. */
int export_slice_copy(struct mp slice, struct buf *out, struct error *err);
/* Returns whether an EndpointSlice of an exported Service is exported too. Imported slices never are, so that endpoints
 * cannot travel in circles. */
bool export_includes_slice(const struct object *slice);
