/* What nodes may write into the objects that they may write (api/auth/nodes/node_permissions.h), as Kubernetes' admission plugin
 * NodeRestriction has it: objects under their own name, and no labels and taints by which pods choose nodes that they
 * trust. */
#ifndef LOGSHIP_API_WRITE_NODE_RESTRICTION_H
#define LOGSHIP_API_WRITE_NODE_RESTRICTION_H

#include "api/server/request.h"

/* May the request's user store `next`, whole documents? `old` of type MP_END: the object is new. False: answered.
 * Whoever is no node may. */
bool node_restriction_check(struct request *r, struct mp old, struct mp next);

#endif
