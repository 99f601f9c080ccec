/* The status conditions of a namespace that is being deleted: which objects are left in it, and
 * which finalizers keep them. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_CONDITIONS_H
#define LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_CONDITIONS_H

#include "actors/objects/world/world.h"

/* The status with these conditions, a new reference; NULL if nothing changes. `refused`: why an
 * object could not be deleted, or NULL. Passes over all objects of the namespace. */
struct doc *namespace_conditions(struct world *w, const struct object *ns, const char *refused,
                                 int64_t now_s);

#endif
