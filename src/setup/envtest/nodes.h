/* The simulated nodes of the API server for envtest. They run on a thread of its process, so that none of them can
 * outlive it, and connect to its port for nodes like any others. The nodes' functions do nothing if `count` is 0. */
#pragma once

#include "base/error.h"

struct world;

struct envtest_nodes {
    unsigned count;
    const char *ca_file; /* The certificate by which the nodes recognize the master. */
    /* The master's address for nodes, and the file with the token that it must accept. */
    const char *address, *token_file;
};

/* Binds a port on loopback until the process exits, so that the system gives it to nobody else. The socket does not
 * listen, so the master can. If *port is 0, the system chooses one. */
int envtest_reserve_port(unsigned *port, struct error *err);
/* Sets `address` to a reserved port, and `token_file` to a new file in `dir`. */
MUST_CHECK int envtest_nodes_prepare(struct envtest_nodes *nodes, const char *dir,
                                     struct error *err);
/* Starts the thread, once the master listens. If the nodes cannot start, the process exits with an error. */
void envtest_nodes_start(struct envtest_nodes *nodes);
/* Returns whether all Nodes, and the StorageClass for their volumes, have been created. */
bool envtest_nodes_exist(const struct envtest_nodes *nodes, struct world *w);
