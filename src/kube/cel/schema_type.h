/* Types from structural schemas: what `self` is in the rules of a custom resource. */
#ifndef LOGSHIP_KUBE_CEL_SCHEMA_TYPE_H
#define LOGSHIP_KUBE_CEL_SCHEMA_TYPE_H

#include "kube/cel/type.h"
#include "kube/structural/structural.h"

/* The type of values of this schema, in `memory`; it refers to the schema. NULL: expressions cannot
 * name such values, since their type is unknown. `is_root`: a whole object, which always has apiVersion,
 * kind, and the name in its metadata. */
const struct cel_type *cel_schema_type(struct arena *memory, const struct structural *schema,
                                       bool is_root);

#endif
