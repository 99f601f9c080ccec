/* Starts and reaps one DNS process (dns_process.h). The process is a new execution of this program, so it has none of
 * the agent's memory. It inherits neither the agent's environment nor its descriptors, not even the log.
 *
 * libuv's processes are not used, because they would copy the agent's page tables, and their handler for SIGCHLD would
 * interrupt the system calls of all the agent's threads. */
#pragma once

#include "base/buf.h"
#include "node/network/dns/dns_sockets.h"

#include <sys/types.h>

struct dns_child {
    pid_t pid; /* The process, or 0 if there is none. */
    int output; /* The pipe that holds its stdout and stderr. It is read only after the process has ended. */
};

/* Starts the process, which is killed when the calling thread ends. Returns the agent's end of the channel
 * (dns_channel.h), or a negative error code. */
int dns_child_start(struct dns_child *c, const struct dns_sockets *sockets, struct error *err);
/* Kills the process. Returns false if it has not ended yet, unless `waits` is set. Otherwise it appends how the process
 * ended to `cause`, and the start of its output, as printable ASCII, to `output`. */
bool dns_child_reap(struct dns_child *c, bool waits, struct buf *cause, struct buf *output);
