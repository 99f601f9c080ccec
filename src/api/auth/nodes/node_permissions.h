/* What nodes may do, as Kubernetes' node authorizer has it: a member of the group system:nodes that is called
 * system:node:NAME may read what its pods need, and write what it reports. Roles and bindings (rbac.h) may allow more.
 *
 * A node may read a Secret, ConfigMap, ServiceAccount or PersistentVolumeClaim while one of its pods uses it, and a
 * PersistentVolume also while its data are on the node. It lists pods with the field selector spec.nodeName=NAME and
 * volumes with logship.io/node=NAME, and these other objects by metadata.name. It may follow GET /logship/network.
 *
 * What depends on the content of a written object is checked later (write/node_restriction.h). Pure. */
#ifndef LOGSHIP_API_AUTH_NODES_NODE_PERMISSIONS_H
#define LOGSHIP_API_AUTH_NODES_NODE_PERMISSIONS_H

#include "api/auth/nodes/node_index.h"
#include "api/auth/roles/rbac.h"

/* The name of the node that the user is; n == 0: it is none. */
struct str node_of_user(const struct rbac_user *u);
bool node_allows(const struct node_index *x, struct str node, const struct rbac_access *a);
/* Does it depend on the node's pods whether it may do this? */
bool node_right_is_relative(const struct rbac_access *a);

#endif
