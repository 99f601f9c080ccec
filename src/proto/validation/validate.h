/* Validation of a whole object: the entry to this folder. Pure.
 *
 * Metadata is checked alike for every kind. The rest follows rules.tsv, with the functions in
 * rules/, or, for a custom kind, the schema of its definition. */
#ifndef LOGSHIP_PROTO_VALIDATION_VALIDATE_H
#define LOGSHIP_PROTO_VALIDATION_VALIDATE_H

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Adds what is wrong with a new object (old.type == MP_END) or with an update of `old`. Both
 * documents are in the stored form and have their defaults. `subresource` is NULL, "status",
 * "ephemeralcontainers" or "resize". */
void validate_document(const struct kind *kind, struct mp doc, struct mp old,
                       const char *subresource, struct causes *causes);
/* The same for an object of a custom kind, which must also keep the rules of its definition
 * (x-kubernetes-validations). Those that it breaks where the update changes nothing are warnings. */
void validate_custom(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes, struct causes *warnings);
/* Adds what the nodes cannot do of a pod, or of the pods in an object's template. It is valid, but
 * such pods must be refused: nothing that they ask for may be ignored. */
void validate_support(const struct kind *kind, struct mp doc, struct causes *causes);
/* Both for a new pod, in one pass. */
void validate_new_pod(struct mp doc, struct causes *causes);

#endif
