/* Builds the type tree of a custom resource, which patches and server-side apply walk. This header is private to
 * definition*.c. */
#pragma once

#include "kube/structural/structural.h"
#include "proto/schema/schema.h"

/* Returns the type of the whole object, including apiVersion, kind and metadata. It is allocated in `memory`. */
const struct type *definition_type(struct arena *memory, const struct structural *s,
                                   const char *name);
