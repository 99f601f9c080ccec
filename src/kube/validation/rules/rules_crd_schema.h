/* Validation of the OpenAPI schema in a CustomResourceDefinition, which must be structural. The
 * messages are Kubernetes' own. Pure. */
#ifndef LOGSHIP_KUBE_VALIDATION_RULES_RULES_CRD_SCHEMA_H
#define LOGSHIP_KUBE_VALIDATION_RULES_RULES_CRD_SCHEMA_H

#include "proto/schema/causes.h"

/* Adds the failed checks. `path` is that of the schema in its CRD. */
void crd_schema_check(struct mp schema, const char *path, struct causes *causes);

/* The rest is private to rules_crd_schema*.c. */
struct crd_schema_walk {
    struct buf path;
    struct causes *causes;
    size_t default_causes; /* how many of the causes are about defaults */
    size_t bytes_searched; /* size of the skeletons searched for nested schemas; limited */
};
enum crd_schema_level { LEVEL_ROOT, LEVEL_FIELD, LEVEL_ITEM };
void crd_schema_forbidden(struct crd_schema_walk *w, const char *field, const char *why);
void crd_schema_required(struct crd_schema_walk *w, const char *field, const char *why);
void crd_schema_invalid(struct crd_schema_walk *w, const char *field, struct mp value,
                        const char *why);
void crd_schema_unsupported(struct crd_schema_walk *w, const char *field, struct mp value,
                            const char *choices);
/* x-kubernetes-list-type, -list-map-keys and -map-type, which server-side apply uses. */
void crd_schema_check_lists(struct crd_schema_walk *w, struct mp schema);
/* x-kubernetes-validations. The expressions themselves are not read. */
void crd_schema_check_expressions(struct crd_schema_walk *w, struct mp schema);
/* allOf, anyOf, oneOf and not. They may only restrict fields that the skeleton has: the schema
 * without these keywords. */
void crd_schema_check_nested(struct crd_schema_walk *w, struct mp schema);
/* A default must be valid and have no unknown fields. */
void crd_schema_check_default(struct crd_schema_walk *w, struct mp schema);

#endif
