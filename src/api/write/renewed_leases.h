/* A cache of the Leases that clients have last written through one edge thread. A holder renews its Lease with the
 * version that it got back, so the update can start from the cached object and need not fetch it from the core. The
 * object may be outdated, which the leader detects by its revision. */
#pragma once

#include "proto/object/object.h"

/* The slot of a Lease depends on its revision. A structure of zeros is an empty cache. */
struct renewed_leases {
    struct object *slots[1024];
};

/* Remembers the object if it is a small Lease. It may be NULL. */
void renewed_leases_keep(struct renewed_leases *l, struct object *o);
/* Removes that version of the Lease from the cache and returns its reference, or NULL if it is not there. */
struct object *renewed_leases_take(struct renewed_leases *l, struct str ns, struct str name,
                                   uint64_t revision);
void renewed_leases_forget(struct renewed_leases *l);
