/* Decides what an object keeps when a restore, an undo or an import writes it again. It keeps what its user wrote, and
 * loses what the cluster assigned to it. This module does no I/O. */
#pragma once

#include "kube/manifest/manifest.h"

/* A callback that maps an owner's old UID to its current one, whether the owner still exists or has been restored. It
 * returns NULL if the owner no longer exists. */
typedef const char *owner_uid_fn(void *ctx, struct str old_uid);

/* Writes the body for a POST into `out`, which must be empty. References to deleted owners are omitted, because the
 * garbage collector would otherwise delete the object. If `owner` is NULL, all references are omitted. */
void recreate_new_body(const struct api_type *t, struct mp past, owner_uid_fn *owner, void *ctx,
                       struct buf *out);
/* Writes the body for a PUT over the live object into `out`, which must be empty. The fields that the cluster assigned
 * to the live object are preserved. */
void recreate_changed_body(const struct api_type *t, struct mp past, struct mp live,
                           struct buf *out);
/* Appends a manifest for `kubectl apply`. `live` has the type MP_END if the object does not currently exist. */
void recreate_manifest(const struct api_type *t, struct mp past, struct mp live,
                       owner_uid_fn *owner, void *ctx, struct buf *out);
/* Returns whether a pod with these managedFields returns to its node, because its user set spec.nodeName. */
bool recreate_keeps_node(struct mp managed_fields);
