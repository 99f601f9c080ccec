/* Under envtest, applies etcd's limit on the size of an object, so that a test finds the writes that fail in a
 * Kubernetes cluster. */
#pragma once

#include "api/server/core_access.h"

enum { ETCD_DEFAULT_BYTES = 1536 * 1024 };

struct etcd_limit {
    uint64_t bytes;   /* The limit, or 0 for none. */
    bool is_enforced; /* A larger object is refused. Otherwise it gets a warning. */
};
/* It is set before the server starts. */
extern struct etcd_limit etcd_limit;

/* Checks the object that a create, update or status command would store. `old` is the object before it, or NULL. As in
 * Kubernetes, a write other than an apply loses its managedFields if it is too large with them. Returns false if it has
 * sent an error response. */
bool etcd_limit_check(struct request *r, struct command *c, const struct object *old);
