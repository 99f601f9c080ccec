/* The config maps and secrets that a pod's containers and volumes refer to. Pure. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_POD_REFERENCES_H
#define LOGSHIP_ACTORS_REMOTE_NODES_POD_REFERENCES_H

#include "proto/object/object.h"

/* Calls fn for each reference; a name may come twice. It points into the body. */
typedef void pod_reference_fn(void *ctx, const struct kind *kind, struct str name);
void pod_references_each(struct mp body, pod_reference_fn *fn, void *ctx);

#endif
