/* Prevents privilege escalation through RBAC. As in Kubernetes, a user who writes a role or a binding cannot grant
 * permissions that the user does not have. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may store `next`, and sends an error response if not. Writing a role requires all
 * permissions that it grants, or the verb `escalate` on it. Writing a binding requires all permissions of its role, or
 * the verb `bind` on that role. `old` and `next` are complete documents, and `old` has type MP_END for a new object. */
bool escalation_check(struct request *r, struct mp old, struct mp next);
