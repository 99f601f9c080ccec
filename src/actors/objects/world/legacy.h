/* Reads the cluster's legacy behavior setting (proto/object/legacy_behavior.h) from a world. */
#pragma once

#include "actors/objects/world/world.h"
#include "proto/object/legacy_behavior.h"

/* Returns the namespace that holds the setting, or NULL if a new cluster has not created it yet. */
static inline const struct object *legacy_holder(struct world *w)
{
    return world_get(w, kind_namespace, NULL, STR(LEGACY_BEHAVIOR_NAMESPACE));
}

/* Returns whether this change sets the legacy behavior setting for the first time, or switches it. */
static inline bool legacy_is_changed_by(const struct change *c)
{
    if (!c->after || !legacy_behavior_is_held_by(c->after)) return false;
    return !c->before ||
           legacy_behavior_is_enabled(c->before) != legacy_behavior_is_enabled(c->after);
}
