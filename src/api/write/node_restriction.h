/* Limits the content of the writes that nodes are authorized for (api/auth/nodes/node_permissions.h), like Kubernetes'
 * NodeRestriction admission plugin. A node may write only objects with its own name, and may not change the labels and
 * taints by which pods select nodes that they trust. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may store `next`, and sends an error response if not. Users that are not nodes
 * always pass. `old` and `next` are complete documents, and `old` has type MP_END for a new object. */
bool node_restriction_check(struct request *r, struct mp old, struct mp next);
