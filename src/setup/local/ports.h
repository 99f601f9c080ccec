/* Checks the ports of a local cluster's masters before any master is started. */
#pragma once

#include "proto/scalar/address.h"
#include "setup/local/processes.h"

/* Returns E_CONFLICT if a port of a master that is not running is in use. The error message names the port and its
 * purpose. If a master of another cluster holds the port, it also names that cluster's directory. */
int ports_check(const struct cluster_dir *d, const struct processes *running, struct error *err);
/* Returns whether any of the masters' ports is in the system's ephemeral port range, which is stored in `first` and
 * `last`. If so, a restarting master may find its port taken by an outgoing connection. */
bool ports_are_ephemeral(const struct cluster_dir *d, unsigned *first, unsigned *last);
/* Returns a free API port for a short-lived cluster. The port is below the ephemeral range, and is not a multiple of
 * 100, because people tend to choose those. Clusters that start at the same time with different seeds rarely get the
 * same ports. */
unsigned ports_find_free(unsigned seed);
/* Binds a TCP port with the same socket options as a master, and returns 0 or the errno. The socket is closed again,
 * unless `listener` is given to receive it. */
int ports_try_bind(struct ip ip, unsigned port, int *listener);
bool ports_is_bound(struct ip ip, unsigned port);
