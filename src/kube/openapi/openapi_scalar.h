/* Writes the OpenAPI schemas of scalar types. A scalar is either plain, or named with a separate definition, such as
 * Time and Quantity. This header is internal to src/kube/openapi. */
#pragma once

#include "kube/openapi/openapi_spec.h"
#include "proto/schema/schema.h"

/* Writes the "type" and "format" of a plain scalar into the open map. */
void openapi_put_scalar(struct spec *s, unsigned scalar);
/* Returns the bit that stands for a named scalar such as "apis.meta.v1.Time". Returns 0 if `name` is NULL or
 * unknown. */
uint32_t openapi_scalar_bit(const char *name);
/* Writes the definitions of the named scalars in `bits`, a mask of results of openapi_scalar_bit. */
void openapi_put_scalars(struct spec *s, uint32_t bits);
