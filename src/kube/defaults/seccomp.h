/* Converts between the two forms of a seccomp or AppArmor profile: the field seccompProfile or appArmorProfile in a
 * security context, and the annotation that older clients use. */
#pragma once

#include "proto/codec/mp.h"

#define SECCOMP_POD_ANNOTATION "seccomp.security.alpha.kubernetes.io/pod"
/* The key of a per-container annotation is a prefix followed by the name of the container. */
#define SECCOMP_CONTAINER_PREFIX  "container.seccomp.security.alpha.kubernetes.io/"
#define APPARMOR_CONTAINER_PREFIX "container.apparmor.security.beta.kubernetes.io/"
#define SECCOMP_LOCAL_PREFIX      "localhost/"

/* These two functions convert a profile from or to its annotation value, and append the result. They return false and
 * append nothing if the profile is unknown. */
bool seccomp_from_annotation(struct str annotation, struct buf *profile);
bool seccomp_to_annotation(struct mp profile, struct buf *annotation);
/* Returns the annotation key for this container, given one of the *_CONTAINER_PREFIX strings. The caller frees the
 * result with mem_free. */
char *seccomp_container_annotation(const char *prefix, struct mp container);
