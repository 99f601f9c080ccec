/* Deletes what the servers of aggregated APIs keep in a namespace that is being deleted.
 *
 * A sweep asks each server for its resources, lists them, and deletes what it finds. The namespace may go after a
 * sweep that found nothing. As in Kubernetes, a server that does not answer holds it; servers of metrics, which store
 * nothing, are not asked. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_SWEEP_H
#define LOGSHIP_ACTORS_CONTROLLERS_NAMESPACE_SWEEP_H

#include "actors/system/system.h"

/* Zeroed at first. */
struct namespace_sweep {
    struct sweep_round *round; /* the last one, or NULL */
};
/* True: nothing is left there. Else it begins a sweep if one is due: ask again later. */
bool namespace_sweep_is_done(struct namespace_sweep *s, struct system *system, istr ns, istr user,
                             uint64_t now_ms);
/* What holds the namespace, or NULL. */
const char *namespace_sweep_obstacle(const struct namespace_sweep *s);
void namespace_sweep_free(struct namespace_sweep *s);

#endif
