/* Computes the patch that a client-side `kubectl apply` or Helm 3 sends. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

#define LAST_APPLIED_ANNOTATION "kubectl.kubernetes.io/last-applied-configuration"

struct patch_versions {
    struct mp applied; /* The previous manifest. What `wanted` lacks of it is removed. */
    struct mp wanted, live;
    /* `applied` comes from three_way_put_owned, so it has defaults and has lost the order of its lists. */
    bool is_applied_inferred;
};
/* Appends a strategic merge patch, or a merge patch if `type` is NULL. Returns E_INVALID where kubectl cannot compute
 * one either. As with kubectl, a list in which a merge key repeats can end up different from the one in `wanted`. */
MUST_CHECK int three_way_patch(const struct type *type, struct patch_versions v, struct buf *out,
                               struct error *err);
/* Appends the part of `live` that a FieldsV1 set covers, which stands in for a previous manifest that is unknown. */
void three_way_put_owned(struct mp live, struct mp fields, struct buf *out);
