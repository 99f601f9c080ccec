/* Copies the shell's proxy variables into the node's environment file, from which its containerd gets them. */
#ifndef LOGSHIP_CLI_MACHINE_PROXY_VARIABLES_H
#define LOGSHIP_CLI_MACHINE_PROXY_VARIABLES_H

#include "cli/machine/machine.h"
#include "proto/codec/mp.h"

/* Changes m->node.options and this process's environment, unless the shell names no proxy. NO_PROXY is extended by
 * this machine, the cluster's ranges and domains, and `masters`, which is that list of /logship/join. */
int proxy_variables_take(struct machine *m, struct mp masters, struct error *err);

#endif
