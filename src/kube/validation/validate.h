/* Validation of a whole object: the entry to this folder. Pure.
 *
 * Metadata is checked alike for every kind. The rest follows rules.tsv, with the functions in
 * rules/, or, for a custom kind, the schema of its definition. */
#ifndef LOGSHIP_KUBE_VALIDATION_VALIDATE_H
#define LOGSHIP_KUBE_VALIDATION_VALIDATE_H

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Adds what is wrong with a new object (old.type == MP_END) or with an update of `old`; an update
 * may keep the mistakes that `old` has (ratchet.h). Both documents are in the stored form and have
 * their defaults. `subresource` is NULL, or a name such as "status". */
void validate_document(const struct kind *kind, struct mp doc, struct mp old,
                       const char *subresource, struct causes *causes);
/* The same with legacy behavior, which allows the Job statuses and the changes of Events that clients of Kubernetes
 * 1.20 write. */
void validate_legacy(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes);
/* Like validate_document for an object of a custom kind, which must also keep the rules of its definition
 * (x-kubernetes-validations). Those that it breaks where the update changes nothing are warnings. */
void validate_custom(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes, struct causes *warnings);
/* For a new object whose content an earlier release may have accepted: a pod or claim that a
 * controller makes from a stored template, a static pod, or what an older node reports. It is not
 * refused for the rules that rules.tsv marks as newer, so that an upgrade stops no workload. */
void validate_inherited(const struct kind *kind, struct mp doc, struct causes *causes);
/* Adds what the nodes cannot do of a pod, or of the pods in an object's template. It is valid, but
 * such pods must be refused: nothing that they ask for may be ignored. */
void validate_support(const struct kind *kind, struct mp doc, struct causes *causes);
/* Both for a new pod, in one pass. */
void validate_new_pod(struct mp doc, struct causes *causes);

#endif
