/* Validation of a document by the structural schema of a custom kind. Pure. */
#ifndef LOGSHIP_KUBE_VALIDATION_STRUCTURAL_VALIDATE_H
#define LOGSHIP_KUBE_VALIDATION_STRUCTURAL_VALIDATE_H

#include "kube/structural/structural.h"

/* Adds the failed checks in Kubernetes' words. `path` leads to the document within its object; ""
 * is the whole object. `old`: the document before an update, or MP_END. What is wrong with a value
 * that the update leaves as it was is no error: a schema may have become stricter since.
 *
 * False: among all causes, also those from before, is one of a wrong type, of something missing or
 * too long, or of no choice of an enum. The rules of the schema (cel/rules) then are not evaluated. */
bool structural_validate(const struct structural *s, struct mp doc, struct mp old, const char *path,
                         struct causes *causes);

#endif
