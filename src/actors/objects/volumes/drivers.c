#include "actors/objects/volumes/drivers.h"

#include "actors/objects/volumes/claims.h"

struct str volume_driver(const struct object *volume)
{
    return volume ? mp_str(doc_path(volume->body, "spec.csi.driver")) : (struct str){0};
}

struct object *volume_of_claim(struct world *w, const struct object *claim)
{
    struct str name = mp_str(doc_path(claim->body, "spec.volumeName"));
    struct object *volume = name.n ? world_get(w, kind_pv, NULL, name) : NULL;
    return volume && volume_is_for(volume, claim) ? volume : NULL;
}

bool driver_attaches(struct world *w, struct str name)
{
    const struct object *driver = world_get(w, kind_csidriver, NULL, name);
    return !driver || mp_bool(doc_path(driver->body, "spec.attachRequired"), true);
}

bool volume_is_for_many_nodes(const struct object *volume)
{
    struct mp modes = doc_path(volume->body, "spec.accessModes");
    return mp_list_has(modes, STR("ReadWriteMany")) || mp_list_has(modes, STR("ReadOnlyMany"));
}

struct mp node_out_of_service(const struct object *node)
{
    mp_each(it, doc_path(node->body, "spec.taints"))
        if (mp_is(mp_get(it.value, "key"), "node.kubernetes.io/out-of-service") &&
            !mp_is(mp_get(it.value, "effect"), "PreferNoSchedule"))
            return it.value;
    return (struct mp){0};
}
