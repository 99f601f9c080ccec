/* Field selectors: "metadata.name=x,spec.nodeName!=y,status.phase=Running". Every kind offers
 * metadata.name and metadata.namespace; the table in field_selector.c lists what some kinds offer
 * beyond them, and a definition names those of its kind. A compiled selector is immutable and may be
 * used by any thread. */
#ifndef LOGSHIP_KUBE_SELECTOR_FIELD_SELECTOR_H
#define LOGSHIP_KUBE_SELECTOR_FIELD_SELECTOR_H

#include "base/error.h"
#include "proto/object/object.h"

struct field_selector;

/* `own`: further fields of a custom kind ("spec.color"), ended by NULL; or NULL. E_INVALID, in
 * Kubernetes' words: bad syntax, or a field that the kind does not offer. */
int field_selector_parse(const struct kind *kind, const char *const *own, struct str text,
                         struct field_selector **out, struct error *err);
void field_selector_free(struct field_selector *s); /* NULL is fine */
/* Objects of a custom kind are read with the defaults that its schema has now, and are selected by them, too.
 * `find` gives the value at the end of a dotted path in an object of the schema, or its default. If `status`,
 * path and object are those within the status. */
typedef struct mp field_default_fn(const void *schema, bool status, struct mp object,
                                   const char *path);
void field_selector_use_defaults(struct field_selector *s, field_default_fn *find,
                                 const void *schema);
/* A NULL selector matches everything. */
bool field_selector_matches(const struct field_selector *s, const struct object *o);
/* The value that the selector requires of this field by an equality, or p == NULL: a list can then
 * use an index. */
struct str field_selector_required_value(const struct field_selector *s, const char *field);

#endif
