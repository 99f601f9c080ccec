/* Writes the OpenAPI definitions of built-in types, of lists and of custom resources. This header is internal to
 * src/kube/openapi. */
#pragma once

#include "kube/openapi/openapi.h"
#include "kube/openapi/openapi_spec.h"

/* The set of types that a document must define. It holds the types that were added, and all types that their fields
 * refer to. */
struct openapi_types {
    bool *types;      /* One flag for each entry of schema_types. */
    uint32_t scalars; /* The named scalars, with one bit for each (openapi_scalar_bit). */
};
void openapi_types_add(struct openapi_types *set, const struct type *type);
/* Adds the types that every document needs, such as the metadata types, DeleteOptions and Status. */
void openapi_types_add_common(struct openapi_types *set);
void openapi_types_free(struct openapi_types *set);

/* Writes a definition for each type in the set. */
void openapi_put_types(struct spec *s, const struct openapi_types *set);
/* Writes the definition of the kind's list type. */
void openapi_put_list(struct spec *s, const struct openapi_kind *k);
/* Writes the definition of a custom resource. */
void openapi_put_custom(struct spec *s, const struct openapi_kind *k);

/* Appends the name of a kind's definition, or of its list's definition if `list` is set. */
void openapi_kind_name(const struct openapi_kind *k, bool list, struct buf *out);
/* Writes the key "x-kubernetes-group-version-kind" and its value. The value is a list of maps in a definition (`list`
 * is set), and a single map in an operation. */
void openapi_put_gvk(struct spec *s, bool list, const char *group, const char *version,
                     const char *kind);
/* Writes a map with the group, version and kind, without a key before it. */
void openapi_put_gvk_map(struct spec *s, const char *group, const char *version, const char *kind);
/* Writes a property that refers to a type. `description` may be NULL. */
void openapi_put_ref_property(struct spec *s, const char *name, const char *type,
                              const char *description);
