/* Validates the OpenAPI schema in a CustomResourceDefinition, which must be a structural schema. The error messages are
 * the same as in Kubernetes. This code does no I/O. */
#pragma once

#include "proto/schema/causes.h"

/* Validates `schema` and adds a cause to `causes` for each error. `path` is the field path of the schema within its
 * CRD. */
void crd_schema_check(struct mp schema, const char *path, struct causes *causes);

/* The state of a walk over one schema. This struct and all later declarations are private to rules_crd_schema*.c and
 * rules_crd_expressions.c. */
struct crd_schema_walk {
    struct buf path;
    struct causes *causes;
    /* The number of entries in `causes` that report an invalid default. */
    size_t default_causes;
    /* The total size of the skeletons (see crd_schema_check_nested) that have been searched so far. It is capped to
     * bound the validation time. */
    size_t bytes_searched;
};
enum crd_schema_level { LEVEL_ROOT, LEVEL_FIELD, LEVEL_ITEM };
void crd_schema_forbidden(struct crd_schema_walk *w, const char *field, const char *why);
void crd_schema_required(struct crd_schema_walk *w, const char *field, const char *why);
void crd_schema_invalid(struct crd_schema_walk *w, const char *field, struct mp value,
                        const char *why);
void crd_schema_unsupported(struct crd_schema_walk *w, const char *field, struct mp value,
                            const char *choices);
/* Checks x-kubernetes-list-type, x-kubernetes-list-map-keys and x-kubernetes-map-type, which server-side apply uses. */
void crd_schema_check_lists(struct crd_schema_walk *w, struct mp schema);
/* Checks the rules in x-kubernetes-validations, without parsing their CEL expressions. */
void crd_schema_check_expressions(struct crd_schema_walk *w, struct mp schema);
/* Checks the schemas nested in allOf, anyOf, oneOf and not. They may only restrict fields that exist in the skeleton,
 * which is the schema without these four keywords. */
void crd_schema_check_nested(struct crd_schema_walk *w, struct mp schema);
/* Checks that the schema's default value is valid against the schema and has no unknown fields. */
void crd_schema_check_default(struct crd_schema_walk *w, struct mp schema);
