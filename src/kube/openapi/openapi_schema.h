/* Definitions: the types of the schema tables, lists, and custom kinds. Internal to
 * src/kube/openapi. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_SCHEMA_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_SCHEMA_H

#include "kube/openapi/openapi.h"
#include "kube/openapi/openapi_spec.h"

/* The types that a document needs: those added, and all types that their fields refer to. */
struct openapi_types {
    bool *types;      /* by index in schema_types */
    uint32_t scalars; /* named scalars, one bit each (openapi_scalar_bit) */
};
void openapi_types_add(struct openapi_types *set, const struct type *type);
/* Adds what every document needs: metadata, options, Status. */
void openapi_types_add_common(struct openapi_types *set);
void openapi_types_free(struct openapi_types *set);

/* Puts a definition for each type of the set. */
void openapi_put_types(struct spec *s, const struct openapi_types *set);
/* Put the definition of the kind's list, and of a custom kind itself. */
void openapi_put_list(struct spec *s, const struct openapi_kind *k);
void openapi_put_custom(struct spec *s, const struct openapi_kind *k);

/* Appends the name of the definition of a kind, or of its list. */
void openapi_kind_name(const struct openapi_kind *k, bool list, struct buf *out);
/* Puts "x-kubernetes-group-version-kind": definitions have a list of maps, operations one map. */
void openapi_put_gvk(struct spec *s, bool list, const char *group, const char *version,
                     const char *kind);
/* Puts only the map. */
void openapi_put_gvk_map(struct spec *s, const char *group, const char *version, const char *kind);
/* Puts a property that refers to a type; `description` may be NULL. */
void openapi_put_ref_property(struct spec *s, const char *name, const char *type,
                              const char *description);

#endif
