/* The default RBAC roles and bindings that every cluster has from the start, as in Kubernetes. */
#pragma once

#include "proto/object/object.h"
#include "proto/schema/schema.h"

#define ROLE_AUTOUPDATE_ANNOTATION "rbac.authorization.kubernetes.io/autoupdate"

/* The callback of default_roles_each. `ns` is NULL for a ClusterRole or ClusterRoleBinding. */
typedef void default_role_fn(void *ctx, const struct kind *kind, istr ns, struct str name);
/* Calls `fn` for each default role and binding. */
void default_roles_each(default_role_fn *fn, void *ctx);
/* Returns a new reference to the body of a role or binding that default_roles_each lists. */
struct doc *default_role_body(const struct kind *kind, istr ns, struct str name);
/* Returns a new reference to the body of a default role or binding, extended by the permissions that were added since
 * the release that created it (role_additions.h). Returns NULL if the object needs no update. */
struct doc *default_role_upgraded(const struct object *o);
