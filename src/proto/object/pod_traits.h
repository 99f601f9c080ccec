/* Answers what every master asks about each new pod. The answers are cached in the spec, so pods that share it
 * (doc_split.h) parse it only once. Any thread may call these functions. */
#pragma once

#include "proto/object/doc.h"

/* Returns whether a volume names a PersistentVolumeClaim or is ephemeral. */
bool pod_body_has_claims(const struct doc *body);
bool pod_body_is_gated(const struct doc *body);
