/* Builds the fields of an object type from the properties of a schema. */
#ifndef LOGSHIP_KUBE_CEL_FIELDS_H
#define LOGSHIP_KUBE_CEL_FIELDS_H

#include "kube/cel/type.h"

/* `items` has room for two of each property. */
struct cel_fields {
    struct arena *memory;
    struct cel_field *items;
    uint32_t count;
};

/* Adds a field under its escaped name, and a reserved word also as it is. */
void cel_fields_add(struct cel_fields *f, struct str key, const struct cel_type *type);
void cel_fields_sort(struct cel_fields *f); /* when all are there */

#endif
