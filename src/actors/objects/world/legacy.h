/* The cluster's setting for legacy behavior (proto/object/legacy_behavior.h), as the world has it. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_LEGACY_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_LEGACY_H

#include "actors/objects/world/world.h"
#include "proto/object/legacy_behavior.h"

/* Returns the namespace that holds the setting, or NULL in the first moments of a cluster. */
static inline const struct object *legacy_holder(struct world *w)
{
    return world_get(w, kind_namespace, NULL, STR(LEGACY_BEHAVIOR_NAMESPACE));
}

/* Does this change give the cluster its first or another setting? */
static inline bool legacy_is_changed_by(const struct change *c)
{
    if (!c->after || !legacy_behavior_is_held_by(c->after)) return false;
    return !c->before ||
           legacy_behavior_is_enabled(c->before) != legacy_behavior_is_enabled(c->after);
}

#endif
