/* Validates the OpenAPI schema in a CustomResourceDefinition, which must be a structural schema. The error messages are
 * the same as in Kubernetes. This code does no I/O.
 *
 * Each function reports its errors relative to the checker's path, which must be that of the schema that it is
 * given. */
#pragma once

#include "kube/structural/structural.h"
#include "kube/validation/checker.h"

/* Validates a whole schema. Returns it compiled into `memory`, or NULL if it has a new error or does not compile. */
const struct structural *crd_schema_check(struct checker *c, struct mp schema,
                                          struct arena *memory);
/* Returns whether the rules are skipped that earlier versions of Logship did not have, and that a CRD can break and
 * still work. */
static inline bool crd_schema_is_lax(const struct checker *c)
{
    return c->is_legacy || c->beta;
}
/* Reports errors of defaults that were collected elsewhere, with fields relative to the checker's path. */
void crd_schema_report(struct checker *c, const struct causes *found);

/* The remaining declarations are private to rules_crd_schema*.c and rules_crd_expressions.c. */

/* Reports a wrong or missing `type`. */
void crd_schema_need_type(struct checker *c, struct mp schema, const char *type, const char *why);
/* Checks the keywords whose rules are the same inside and outside of allOf, anyOf, oneOf and not. */
void crd_schema_check_keywords(struct checker *c, struct mp schema);
/* Checks x-kubernetes-list-type, x-kubernetes-list-map-keys and x-kubernetes-map-type, which server-side apply uses. */
void crd_schema_check_lists(struct checker *c, struct mp schema);
/* Checks the rules in x-kubernetes-validations, without parsing their CEL expressions. */
void crd_schema_check_expressions(struct checker *c, struct mp schema);
/* Checks that the schemas in allOf, anyOf, oneOf and not only restrict values. */
void crd_schema_check_nested(struct checker *c, struct mp schema);
/* Checks that the root's allOf, anyOf, oneOf and not restrict only fields that are declared outside of them. */
void crd_schema_check_complete(struct checker *c, struct mp schema, const struct structural *root);
/* Checks that each default value is valid against its schema and has no unknown fields. */
void crd_schema_check_defaults(struct checker *c, const struct structural *root);
