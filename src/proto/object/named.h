/* Finds list elements by their `name` field. These functions return the first match, or MP_END. */
#pragma once

#include "proto/codec/mp.h"

static inline struct mp named_item(struct mp list, struct str name)
{
    mp_each(it, list)
        if (str_eq(mp_str(mp_get(it.value, "name")), name)) return it.value;
    return (struct mp){0};
}

static inline struct mp named_container(struct mp spec, struct str name)
{
    struct mp found = named_item(mp_get(spec, "initContainers"), name);
    if (found.type == MP_END) found = named_item(mp_get(spec, "containers"), name);
    return found.type != MP_END ? found : named_item(mp_get(spec, "ephemeralContainers"), name);
}
