/* Builds the status conditions of a terminating namespace, which report the remaining objects and the finalizers that
 * block their removal. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_CONDITIONS_H
#define LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_CONDITIONS_H

#include "actors/objects/world/world.h"

/* Returns a new reference to the namespace's status with updated conditions, or NULL if nothing changes. `refused` is
 * the reason why an object could not be deleted, or NULL. The function scans all objects in the namespace. */
struct doc *namespace_conditions(struct world *w, const struct object *ns, const char *refused,
                                 int64_t now_s);

#endif
