/* Conversion between the API versions of a kind and its stored form.
 *
 * An object is stored in the form of its kind's first version. Admission, controllers and nodes see
 * only this form; clients see the version that they ask for. A document from a client is converted
 * after its structure is checked, a stored one when the response is built.
 *
 * conversions.tsv lists how the other versions differ: renamed fields, and functions (convert_*.c)
 * for objects of a different structure. A version without entries there has the stored form, and
 * its documents pass unchanged.
 *
 * Pure functions, for any thread. They do not fail: what a version has no field for is left out. */
#ifndef LOGSHIP_KUBE_CONVERSION_CONVERT_H
#define LOGSHIP_KUBE_CONVERSION_CONVERT_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Whether documents of this version differ from stored ones. */
static inline bool convert_needed(const struct kind_version *v)
{
    return v->type->conversions_below;
}
/* Whether this version has defaults of its own. They are applied before the conversion. */
static inline bool convert_has_defaults(const struct kind_version *v)
{
    return v != v->kind->versions && v->type->defaults_below && !v->kind->custom;
}

/* Appends the document in the stored form; its apiVersion stays. The document's structure must have
 * been checked against the version. */
void convert_to_stored(const struct kind_version *v, struct mp doc, struct buf *out);
/* Appends a stored document in the form of this version; its apiVersion stays. Fields that the
 * version does not have are left out. */
void convert_from_stored(const struct kind_version *v, struct mp doc, struct buf *out);
/* Appends the path that a stored field ("spec.defaultBackend.service") has in this version, for
 * error messages. Only renames are followed: below an object that a function converts, the rest of
 * the path is copied. */
void convert_field_name(const struct kind_version *v, const char *field, struct buf *out);

/* Convert one value of a type, for conversion functions that keep it in another place. */
void convert_value_to(const struct type *type, const struct type *stored, struct mp v,
                      struct buf *out);
void convert_value_from(const struct type *type, const struct type *stored, struct mp v,
                        struct buf *out);

/* Appends the members of an object except those with these keys, and returns how many it
 * appended. */
#define CONVERT_KEYS(...) ((const char *const[]){__VA_ARGS__, NULL})
uint32_t convert_put_except(struct mp object, const char *const *keys, struct buf *out);
/* Appends `v` with the first letter of every key in upper or lower case. */
void convert_key_case(struct mp v, bool upper, struct buf *out);

#endif
