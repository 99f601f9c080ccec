/* The entry points for validating a whole object. These functions do no I/O.
 *
 * Metadata is checked in the same way for every kind. The rest of a built-in kind is checked according to rules.tsv,
 * with the functions in rules/. The rest of a custom resource is checked against the schema in its CRD. */
#pragma once

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Validates a new object (`old` is MP_END) or an update of `old`, and adds each error to `causes`. An update may keep
 * the errors that `old` already has (ratchet.h). Both documents must be in the stored form with their defaults applied.
 * `subresource` is NULL or a name such as "status". */
void validate_document(const struct kind *kind, struct mp doc, struct mp old,
                       const char *subresource, struct causes *causes);
/* Works like validate_document, but with legacy behavior, which allows the Job statuses and the changes to Events that
 * clients of Kubernetes 1.20 write. */
void validate_legacy(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes);
/* Works like validate_document for a custom resource, and also checks the validation rules of its CRD
 * (x-kubernetes-validations). A rule that fails on a value that the update does not change is added to `warnings`
 * instead of `causes`. */
void validate_custom(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes, struct causes *warnings);
/* Validates a new object whose content an older version may have accepted: a pod or claim that a controller creates
 * from a stored template, or a static pod. The rules that rules.tsv marks as
 * newer are skipped, so that an upgrade does not stop any workload. */
void validate_inherited(const struct kind *kind, struct mp doc, struct causes *causes);
/* Validates an agent's report of a pod's status by the rules of the subresource, at a cost that does not depend on the
 * size of the rest of the pod. `spec` need not have the pod's `node`. A terminated container may run again, because
 * agents report that after a reboot or a change of its image, whereas a kubelet hides it. */
void validate_pod_status(struct mp spec, struct str node, struct mp status, struct mp old,
                         struct causes *causes);
/* Adds a cause for each feature of a pod, or of an object's pod template, that the nodes do not support. Such a pod is
 * valid but must be rejected, because nothing that a pod asks for may be silently ignored. */
void validate_support(const struct kind *kind, struct mp doc, struct causes *causes);
/* Makes every feature count as supported. The API server for envtest sets it before it starts any thread, because its
 * objects are meant for Kubernetes, and no node of Logship acts on them. */
extern bool validate_supports_everything;
/* Runs the checks of validate_document and validate_support on a new pod in a single pass. Returns whether
 * the verdict on the spec holds for any metadata. If it does and the pod is valid, `is_spec_valid` may be set for other
 * pods with the same spec, which skips the rules that concern only the spec. */
bool validate_new_pod(struct mp doc, bool is_spec_valid, struct causes *causes);
