/* Finds the fields and objects that the API accepts and stores, but that nothing acts on yet.
 *
 * A client that writes such an object gets a warning, because Logship will store objects that Kubernetes would reject
 * or modify, or will not do something that Kubernetes would do. A pod that cannot run without something that the nodes
 * do not support is rejected instead (validate_support). */
#pragma once

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Adds one cause for each part of `doc` that has no effect. A cause names the field and has a warning for the user.
 * `doc` must be in the stored form. */
void without_effect_find(const struct kind *kind, struct mp doc, struct causes *out);
