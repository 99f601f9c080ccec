/* Builds the fields of a CEL object type from the properties of a schema. */
#pragma once

#include "kube/cel/type.h"

/* The fields collected so far. `items` must have capacity for two fields per property. */
struct cel_fields {
    struct arena *memory;
    struct cel_field *items;
    uint32_t count;
};

/* Adds a field under its escaped name. A reserved word that is not a keyword is also added unescaped. A property whose
 * name cannot be escaped is skipped. */
void cel_fields_add(struct cel_fields *f, struct str key, const struct cel_type *type);
/* Sorts the fields by name. Call it after all fields have been added. */
void cel_fields_sort(struct cel_fields *f);
