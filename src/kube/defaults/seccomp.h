/* Conversion between the two forms of a seccomp or AppArmor profile: the field seccompProfile or
 * appArmorProfile in a security context, and the annotation that older clients use. */
#ifndef LOGSHIP_KUBE_DEFAULTS_SECCOMP_H
#define LOGSHIP_KUBE_DEFAULTS_SECCOMP_H

#include "proto/codec/mp.h"

#define SECCOMP_POD_ANNOTATION    "seccomp.security.alpha.kubernetes.io/pod"
#define SECCOMP_CONTAINER_PREFIX  "container.seccomp.security.alpha.kubernetes.io/" /* + its name */
#define APPARMOR_CONTAINER_PREFIX "container.apparmor.security.beta.kubernetes.io/"
#define SECCOMP_LOCAL_PREFIX      "localhost/"

/* Append the other form. False: the profile is unknown, and nothing is appended. */
bool seccomp_from_annotation(struct str annotation, struct buf *profile);
bool seccomp_to_annotation(struct mp profile, struct buf *annotation);
/* The key of the annotation for this container, with one of the prefixes; the caller frees it. */
char *seccomp_container_annotation(const char *prefix, struct mp container);

#endif
