/* Deletes the objects that aggregated API servers store in a terminating namespace.
 *
 * A sweep discovers the resources of each server, lists their objects and deletes them. The namespace may be removed
 * after a sweep that found nothing. As in Kubernetes, a server that does not respond blocks the removal. Metrics
 * servers are skipped because they store nothing.
 *
 * A sweep sends one request at a time, and only a few sweeps are active at once. Each additional concurrent request
 * would need a new TLS connection, so deleting many namespaces would overload a server and its node until no request
 * succeeds. */
#pragma once

#include "actors/system/system.h"
#include "base/error.h"
#include "base/list.h"

/* Limits the number of active sweeps. The others wait in FIFO order, so that namespaces which cannot be emptied do not
 * starve the rest. This struct must outlive the sweeps. */
struct namespace_sweeps {
    unsigned active;
    struct list queued; /* The waiting sweeps. The owner must call list_init on this list. */
};

/* The sweep state of one namespace. It must be zero-initialized. */
struct namespace_sweep {
    struct sweep_round *round; /* The current or most recent sweep, or NULL. */
};
/* Returns true if the aggregated API servers have no objects left in the namespace. Otherwise it starts a sweep if one
 * is due, and the caller must call it again later. */
bool namespace_sweep_is_done(struct namespace_sweep *s, struct namespace_sweeps *all,
                             struct system *system, istr ns, istr user, uint64_t now_ms);
/* Returns what blocks the removal of the namespace, or NULL if nothing is known to block it. The code is E_NOTFOUND if
 * a server's resources could not be discovered, and otherwise E_BUSY. */
const struct error *namespace_sweep_obstacle(const struct namespace_sweep *s);
void namespace_sweep_free(struct namespace_sweep *s);
