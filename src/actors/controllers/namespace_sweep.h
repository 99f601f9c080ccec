/* Deletes what the servers of aggregated APIs keep in a namespace that is being deleted.
 *
 * A sweep asks each server for its resources, lists them, and deletes what it finds. The namespace may go after a
 * sweep that found nothing. As in Kubernetes, a server that does not answer holds it; servers of metrics, which store
 * nothing, are not asked.
 *
 * A sweep makes one call at a time, and only a few sweeps are active at once. Each further call would need a new TLS
 * connection, so the deletion of many namespaces would overload a server and its node until no call succeeds. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_SWEEP_H
#define LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_SWEEP_H

#include "actors/system/system.h"
#include "base/list.h"

/* Limits the number of active sweeps. The others wait in the order of their arrival, so that namespaces which cannot be
 * emptied do not starve the rest. It must outlive the sweeps. */
struct namespace_sweeps {
    unsigned active;
    struct list queued; /* The owner calls list_init on it. */
};

/* Zeroed at first. */
struct namespace_sweep {
    struct sweep_round *round; /* the last one, or NULL */
};
/* True: nothing is left there. Else it begins a sweep if one is due: ask again later. */
bool namespace_sweep_is_done(struct namespace_sweep *s, struct namespace_sweeps *all,
                             struct system *system, istr ns, istr user, uint64_t now_ms);
/* What holds the namespace, or NULL. */
const char *namespace_sweep_obstacle(const struct namespace_sweep *s);
void namespace_sweep_free(struct namespace_sweep *s);

#endif
