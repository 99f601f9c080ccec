/* Validates a document against the structural schema of a custom resource. This code does no I/O. */
#pragma once

#include "kube/structural/structural.h"

/* Adds a cause for each failed check, with the same message as Kubernetes. `path` is the location of the document
 * within its object, or "" for the whole object. `old` is the document before an update, or MP_END. Errors in a value
 * that the update does not change are ignored, because the schema may have become stricter since the value was stored.
 *
 * Returns false if the schema's CEL rules (cel/rules) must not be evaluated. That is the case if any cause, including
 * those already in `causes`, reports a wrong type, a missing field, an exceeded length or count, or a value outside an
 * enum. It is also the case if the work limit or the limit on causes has been reached. */
bool structural_validate(const struct structural *s, struct mp doc, struct mp old, const char *path,
                         struct causes *causes);
/* Works like structural_validate for a write of a whole object. Errors in apiVersion and kind are excused only if
 * nothing but the metadata changes, because the old object always has the same values. A write of the status changes
 * nothing else, so the constraints of the root, such as its required fields, do not apply to it. */
bool structural_validate_write(const struct structural *s, struct mp doc, struct mp old,
                               bool is_status, struct causes *causes);
