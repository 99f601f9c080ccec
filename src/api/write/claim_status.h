/* Authorizes the parts of a ResourceClaim's status, as Kubernetes 1.36 does. Besides the status subresource, a user
 * needs `resourceclaims/binding` to change the allocation or reservedFor, and `resourceclaims/driver` for each driver
 * whose entries in `devices` change. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may change `old` to `next`, and sends an error response if not. Both are complete
 * documents of any kind. */
bool claim_status_check(struct request *r, struct mp old, struct mp next);
