#include "kube/manifest/manifest.h"

struct mp object_controller(struct mp object)
{
    for (struct mp_iter it = mp_items(mp_path(object, "metadata.ownerReferences"));
         mp_iter_next(&it);)
        if (mp_bool(mp_get(it.value, "controller"), false)) return it.value;
    return (struct mp){0};
}
