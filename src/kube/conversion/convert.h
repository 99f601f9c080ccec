/* Converts objects between the API versions of a kind and the form in which they are stored.
 *
 * An object is stored in the form of its kind's first version. Admission, controllers and nodes see only this form,
 * while clients see the version that they request. A document from a client is converted after its structure has been
 * checked. A stored document is converted when the response is built.
 *
 * conversions.tsv lists how the other versions differ. It names the renamed fields, and a function (convert_*.c) for
 * each object that has a different structure. A version without entries in that table has the stored form, and its
 * documents pass through unchanged.
 *
 * These functions do no I/O, and any thread may call them. They never fail: a value is omitted if the target version
 * has no field for it. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Returns whether documents of this API version differ from the stored form. */
static inline bool convert_needed(const struct kind_version *v)
{
    return v->type->conversions_below;
}
/* Returns whether this API version has its own defaults, which are applied before the conversion to the stored form. */
static inline bool convert_has_defaults(const struct kind_version *v)
{
    return v != v->kind->versions && v->type->defaults_below && !v->kind->custom;
}

/* Appends `doc` converted to the stored form, but leaves its apiVersion unchanged. The structure of `doc` must already
 * have been checked against the version `v`. */
void convert_to_stored(const struct kind_version *v, struct mp doc, struct buf *out);
/* Appends a stored document converted to the version `v`, but leaves its apiVersion unchanged. Fields that the version
 * does not have are omitted. */
void convert_from_stored(const struct kind_version *v, struct mp doc, struct buf *out);
/* Translates the path of a stored field, such as "spec.defaultBackend.service", into its path in the version `v`, and
 * appends it for use in an error message. Only renames are followed. Below an object that a function converts, the rest
 * of the path is copied, except for the service name and port of an Ingress backend. */
void convert_field_name(const struct kind_version *v, const char *field, struct buf *out);

/* These two functions convert a single value of `type` to and from its stored form, which has the type `stored`.
 * Conversion functions use them for values that they move to another place in the object. */
void convert_value_to(const struct type *type, const struct type *stored, struct mp v,
                      struct buf *out);
void convert_value_from(const struct type *type, const struct type *stored, struct mp v,
                        struct buf *out);

/* Builds the NULL-terminated list of keys for convert_put_except. */
#define CONVERT_KEYS(...) ((const char *const[]){__VA_ARGS__, NULL})
/* Appends the key-value pairs of `object` except those named in `keys`, and returns how many it appended. */
uint32_t convert_put_except(struct mp object, const char *const *keys, struct buf *out);
/* Appends `v` with the first letter of every key in upper or lower case. */
void convert_key_case(struct mp v, bool upper, struct buf *out);
