/* The Pod Security Standards limit what pods may request from their node. Namespace labels select the standard:
 *
 *     pod-security.kubernetes.io/enforce: restricted
 *     pod-security.kubernetes.io/enforce-version: v1.36
 *
 * The `enforce` mode rejects violating pods, `warn` warns the client that creates them, and `audit` marks them for
 * auditing. Each mode has a level and the Kubernetes version whose rules apply. The messages are those of Kubernetes.
 * This module does no I/O. */
#pragma once

#include "proto/schema/causes.h"

enum pod_level { POD_PRIVILEGED, POD_BASELINE, POD_RESTRICTED };
enum { POD_VERSION_LATEST = 1000000 };

struct pod_standard {
    enum pod_level level;
    /* The minor Kubernetes version, such as 36 for v1.36, or POD_VERSION_LATEST. */
    unsigned version;
};
struct pod_policy {
    struct pod_standard enforce, audit, warn;
};

/* Reads the policy from the labels of a namespace. Without labels, everything is allowed. An invalid label is added to
 * `wrong`, which may be NULL. An invalid level counts as restricted for `enforce`, and as privileged for `audit` and
 * `warn`. */
void pod_policy_read(struct mp labels, struct pod_policy *out, struct causes *wrong);
/* Appends the standard as "level:version", such as "restricted:latest". */
void pod_standard_put(const struct pod_standard *s, struct buf *out);
/* Returns whether a pod that satisfies the standard `a` could violate the standard `b`. */
bool pod_standard_is_stricter(const struct pod_standard *b, const struct pod_standard *a);

/* Returns whether the pod is new (`old` is MP_END), or has different images or additional containers. Nothing else that
 * the standards check can change in an update. */
bool pod_needs_security_check(struct mp pod, struct mp old);
/* Returns whether a pod satisfies the standard. If it does not, the violations are appended to `out`, as in 'hostPort
 * (container "c" uses hostPort 80), privileged (...)'. The parts in parentheses are included only if `detailed` is
 * set. */
bool pod_standard_allows(const struct pod_standard *s, struct mp metadata, struct mp spec,
                         bool detailed, struct buf *out);
