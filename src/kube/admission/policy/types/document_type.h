/* The types of the kinds' documents (proto/schema) as expressions see them. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_TYPES_DOCUMENT_TYPE_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_TYPES_DOCUMENT_TYPE_H

#include "base/map.h"
#include "kube/cel/type.h"
#include "proto/schema/schema.h"

/* Types that were made already, since types can contain themselves. */
struct document_types {
    struct arena *memory;
    struct map made; /* the caller frees it */
};

/* It lives as long as the memory and the type that it is made from. */
const struct cel_type *document_type(struct document_types *all, const struct type *type);

#endif
