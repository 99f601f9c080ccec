/* Evaluates the scopes of a ResourceQuota, which restrict the pods or PersistentVolumeClaims that it counts. It does no
 * I/O. */
#pragma once

#include "proto/object/object.h"

/* Returns whether the quota has any scopes. `quota` is the spec of the ResourceQuota. A quota with scopes counts only
 * pods or only claims. */
bool scope_is_restricted(struct mp quota);
/* Returns whether an object with this body matches all scopes of the quota. `quota` is the spec of the
 * ResourceQuota. */
bool scope_matches(struct mp quota, const struct kind *kind, struct mp body);
