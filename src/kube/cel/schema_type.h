/* Derives CEL types from structural schemas, which gives `self` its type in the validation rules of a CRD. */
#pragma once

#include "kube/cel/type.h"
#include "kube/structural/structural.h"

/* Returns the CEL type for values of this schema. It is allocated in `memory` and points into the schema. Returns NULL
 * if the type is unknown, in which case expressions cannot access such values. `is_root` means that the schema
 * describes a whole object, which always has apiVersion, kind and the name in its metadata. */
const struct cel_type *cel_schema_type(struct arena *memory, const struct structural *schema,
                                       bool is_root);
