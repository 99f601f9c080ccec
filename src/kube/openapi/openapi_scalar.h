/* Scalars in OpenAPI: plain ones, and named ones that have a definition of their own (Time,
 * Quantity). Internal to src/kube/openapi. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_SCALAR_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_SCALAR_H

#include "kube/openapi/openapi_spec.h"
#include "proto/schema/schema.h"

/* Puts "type" and "format" of a plain scalar into the open map. */
void openapi_put_scalar(struct spec *s, unsigned scalar);
/* The bit of a named scalar ("apis.meta.v1.Time"); 0: no such scalar, or `name` is NULL. */
uint32_t openapi_scalar_bit(const char *name);
/* Puts the definitions of the named scalars in `bits`. */
void openapi_put_scalars(struct spec *s, uint32_t bits);

#endif
