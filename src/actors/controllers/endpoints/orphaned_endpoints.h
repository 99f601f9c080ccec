/* Remembers the Endpoints whose Service was deleted, until they change or a new Service with a selector adopts them.
 *
 * Endpoints have no owner reference, and the state does not show whether those of a user ever had a Service. Every
 * master therefore keeps this set, so that a new leader can finish the deletion. The set is not part of a keyframe. */
#pragma once

#include "actors/objects/world/world.h"

struct orphaned_endpoints;

/* Returns a new reference to the world's set, which the first call creates. */
struct orphaned_endpoints *orphaned_endpoints_ref(struct world *w);
void orphaned_endpoints_unref(struct orphaned_endpoints *all);
bool orphaned_endpoints_has(const struct orphaned_endpoints *all, const struct object *endpoints);
