#include "api/server/legacy_setting.h"

#include "api/server/kind_load.h"
#include "proto/object/legacy_behavior.h"

static void legacy_setting_put(void *instance, const struct object *o)
{
    struct api *a = instance;
    if (a->recording || !legacy_behavior_is_held_by(o) || o->revision < a->legacy_revision) return;
    a->legacy_disabled = !legacy_behavior_is_enabled(o);
    a->legacy_revision = o->revision;
}

void legacy_setting_load(struct api *a)
{
    kind_load(a, kind_namespace, legacy_setting_put, a);
}

void legacy_setting_follow(struct api *a, const struct feed_batch *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (b->changes[i].after) legacy_setting_put(a, b->changes[i].after);
}
