/* The roles that every cluster has from the start, and their bindings, as in Kubernetes. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_DEFAULT_ROLES_H
#define LOGSHIP_ACTORS_CONTROLLERS_DEFAULT_ROLES_H

#include "proto/object/object.h"
#include "proto/schema/schema.h"

#define ROLE_AUTOUPDATE_ANNOTATION "rbac.authorization.kubernetes.io/autoupdate"

/* ns NULL: a cluster role or its binding. */
typedef void default_role_fn(void *ctx, const struct kind *kind, istr ns, struct str name);
/* Calls `fn` for each default role and binding. */
void default_roles_each(default_role_fn *fn, void *ctx);
/* The body of one that default_roles_each names; a new reference. */
struct doc *default_role_body(const struct kind *kind, istr ns, struct str name);
/* The body of a default role or binding with the permissions that were added since the release that
 * created it (role_additions.h); a new reference. Returns NULL if the object is to stay as it is. */
struct doc *default_role_upgraded(const struct object *o);

#endif
