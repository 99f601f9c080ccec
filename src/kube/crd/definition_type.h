/* The type tree of a custom kind, which patches and server-side apply walk. Private to
 * definition*.c. */
#ifndef LOGSHIP_KUBE_CRD_DEFINITION_TYPE_H
#define LOGSHIP_KUBE_CRD_DEFINITION_TYPE_H

#include "kube/structural/structural.h"
#include "proto/schema/schema.h"

/* The type of the whole object, with apiVersion, kind and metadata. */
const struct type *definition_type(struct arena *memory, const struct structural *s,
                                   const char *name);

#endif
