/* Finds the fields of an object that a schema lists by name, such as the required ones or the keys of a list. */
#pragma once

#include "proto/codec/lookup.h"

/* Returns an index of the map, which is empty if the names are so few that searching for each is faster. */
static inline struct lookup fields_for(struct mp map, struct mp names)
{
    enum { SEARCHES_MAX = 4 };
    return names.count > SEARCHES_MAX ? lookup_map(map) : (struct lookup){0};
}

static inline struct mp field_of(const struct lookup *fields, struct mp map, struct str name)
{
    return fields->count ? lookup_value(fields, name) : mp_get_str(map, name);
}
