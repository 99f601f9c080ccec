/* Produces the warnings and audit annotations of Pod Security admission. The core itself rejects pods that violate the
 * enforced level. */
#pragma once

#include "api/server/request.h"
#include "kube/admission/pod_security/pod_security.h"

/* Checks a new or changed pod, or an object with a pod template. Violations of the namespace's warn level become
 * warnings, and those of its audit level an audit annotation. */
void pod_security_warn(struct request *r, struct mp doc, struct mp old);
/* For a pod, adds an audit annotation with the level that its namespace enforces. */
void pod_security_annotate(struct request *r);
/* Warns about existing pods that violate the level that their namespace has just started to enforce. */
void pod_security_warn_existing(struct request *r, const struct pod_standard *enforced,
                                struct object *const *pods, size_t count);
