/* Parses and evaluates field selectors such as "metadata.name=x,spec.nodeName!=y,status.phase=Running". Every kind
 * supports metadata.name and metadata.namespace. The table in field_selector.c lists the additional fields of built-in
 * kinds, and a CRD lists those of its custom resource. A compiled selector is immutable, and any thread may use it. */
#pragma once

#include "base/error.h"
#include "proto/object/object.h"

struct field_selector;

/* Compiles a selector, which the caller frees with field_selector_free. `own` is NULL, or the NULL-terminated list of a
 * custom resource's selectable fields, such as "spec.color". Returns E_INVALID with the same message as Kubernetes if
 * the syntax is invalid or the kind does not support a field. */
MUST_CHECK int field_selector_parse(const struct kind *kind, const char *const *own,
                                    struct str text, struct field_selector **out,
                                    struct error *err);
void field_selector_free(struct field_selector *s); /* Frees a selector, which may be NULL. */
/* Custom resources are served with the defaults of their current schema, so selectors must match those defaults too.
 * This callback returns the value at a dotted path in `object`, or the schema's default for it. If `status` is set,
 * `object` is the status and the path is relative to it. */
typedef struct mp field_default_fn(const void *schema, bool status, struct mp object,
                                   const char *path);
void field_selector_use_defaults(struct field_selector *s, field_default_fn *find,
                                 const void *schema);
/* A NULL selector matches everything. */
bool field_selector_matches(const struct field_selector *s, const struct object *o);
bool field_selector_uses(const struct field_selector *s, const char *field);
/* Returns the value that an equality term of the selector requires for this field, which lets a list request use an
 * index. The result has p == NULL if there is no such term. */
struct str field_selector_required_value(const struct field_selector *s, const char *field);
