/* The Pod Security Standards: what pods may ask of their node, by the labels of their namespace.
 *
 *     pod-security.kubernetes.io/enforce: restricted
 *     pod-security.kubernetes.io/enforce-version: v1.36
 *
 * `enforce` refuses pods, `warn` warns whoever makes them, `audit` marks them. Each has a level and
 * the version of Kubernetes whose rules count. Pure; the words are Kubernetes' own. */
#ifndef LOGSHIP_KUBE_ADMISSION_POD_SECURITY_POD_SECURITY_H
#define LOGSHIP_KUBE_ADMISSION_POD_SECURITY_POD_SECURITY_H

#include "proto/schema/causes.h"

enum pod_level { POD_PRIVILEGED, POD_BASELINE, POD_RESTRICTED };
enum { POD_VERSION_LATEST = 1000000 };

struct pod_standard {
    enum pod_level level;
    unsigned version; /* the minor one: 36 for v1.36 */
};
struct pod_policy {
    struct pod_standard enforce, audit, warn;
};

/* From the labels of a namespace. Without labels everything is allowed. A wrong value becomes a cause,
 * unless `wrong` is NULL, and stands for the strictest level, or for no warnings. */
void pod_policy_read(struct mp labels, struct pod_policy *out, struct causes *wrong);
void pod_standard_put(const struct pod_standard *s, struct buf *out); /* restricted:latest */
/* Is a pod that keeps the standard `a` allowed to break `b`? */
bool pod_standard_is_stricter(const struct pod_standard *b, const struct pod_standard *a);

/* Whether the pod is new (`old` is MP_END), or has other images or more containers. Nothing else of what the standards
 * look at can change. */
bool pod_needs_security_check(struct mp pod, struct mp old);
/* Whether a pod keeps the standard. Else `out` gets the reasons: "hostPort (container "c" uses hostPort
 * 80), privileged (...)", or without what stands in parentheses if not `detailed`. */
bool pod_standard_allows(const struct pod_standard *s, struct mp metadata, struct mp spec,
                         bool detailed, struct buf *out);

#endif
