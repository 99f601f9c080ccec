/* Applies the limits on what nodes write (kube/admission/nodes/node_restriction.h) to API requests. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may store the complete document `next`, and sends an error response if not. Users
 * that are not nodes always pass. `old` is NULL for a new object, and `next` is MP_END for an eviction. */
bool node_restriction_check(struct request *r, const struct object *old, struct mp next);
