/* The values that OpenAPI documents list for fields of built-in types. This header is internal to src/kube/openapi. */
#pragma once

#include "kube/openapi/openapi_spec.h"
#include "proto/schema/schema_tables.h"

/* Writes the key "enum" with the values of a field, or of the elements of a list or map. Writes nothing if the field is
 * no enumeration. */
void openapi_put_enum(struct spec *s, const struct type *t, const struct field *f);
