/* The ports of a local cluster's masters, checked before any of them starts. */
#ifndef LOGSHIP_CLI_CLUSTER_PORTS_H
#define LOGSHIP_CLI_CLUSTER_PORTS_H

#include "cli/cluster/processes.h"

/* E_CONFLICT: a port of a master that does not run is in use. The text names the port, what it is
 * for and, if a master of another cluster has it, that cluster's directory. */
int ports_check(const struct cluster_dir *d, const struct processes *running, struct error *err);
/* Does the system give some of the masters' ports to outgoing connections, too? Then a master that
 * starts again may find its port taken. `first` and `last`: which ports these are. */
bool ports_are_outgoing(const struct cluster_dir *d, unsigned *first, unsigned *last);
/* A free API port for a short-lived cluster. It is below the ephemeral port range and no multiple of 100, since people
 * choose those. Clusters that start at the same time with different seeds rarely get the same ports. */
unsigned ports_find_free(unsigned seed);

#endif
