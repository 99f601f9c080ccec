/* Legacy behavior is what Kubernetes 1.20 did, 1.36 no longer does, and a working program may rely on: docs/reference/legacy-behavior.md
 * lists it. A cluster has it unless a label on the namespace kube-system disables it. The setting is a label there
 * because that namespace cannot be deleted and is created before any object that depends on the setting. Pure. */
#ifndef LOGSHIP_PROTO_OBJECT_LEGACY_BEHAVIOR_H
#define LOGSHIP_PROTO_OBJECT_LEGACY_BEHAVIOR_H

#include "proto/object/object.h"

#define LEGACY_BEHAVIOR_NAMESPACE "kube-system"
#define LEGACY_BEHAVIOR_LABEL     "logship.io/legacy-behavior"
#define LEGACY_BEHAVIOR_ENABLED   "enabled"
#define LEGACY_BEHAVIOR_DISABLED  "disabled"

/* Is this the namespace that holds the setting? */
bool legacy_behavior_is_held_by(const struct object *o);
/* `holder` is that namespace, or NULL if it does not exist yet. */
bool legacy_behavior_is_enabled(const struct object *holder);
/* Has Kubernetes removed this version of a built-in kind? Only legacy behavior serves it then. */
bool legacy_behavior_needed_for(const struct kind_version *v);
/* Returns a version of a built-in kind that is served with either setting; the stored one if it is, or if none is. */
const struct kind_version *legacy_behavior_safe_version(const struct kind *kind);

#endif
