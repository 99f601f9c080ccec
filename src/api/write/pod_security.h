/* Warnings of Pod Security. Pods that break what is enforced are refused by the core. */
#ifndef LOGSHIP_API_WRITE_POD_SECURITY_H
#define LOGSHIP_API_WRITE_POD_SECURITY_H

#include "api/server/request.h"
#include "kube/admission/pod_security/pod_security.h"

/* Of a new or changed pod, or of an object with a template of pods. The audit log gets those for it, too. */
void pod_security_warn(struct request *r, struct mp doc, struct mp old);
/* For a pod: tells the audit log which standard its namespace enforces. */
void pod_security_annotate(struct request *r);
/* Of pods that were there before their namespace began to enforce this standard. */
void pod_security_warn_existing(struct request *r, const struct pod_standard *enforced,
                                struct object *const *pods, size_t count);

#endif
