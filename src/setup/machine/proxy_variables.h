/* Copies the shell's proxy variables into the node's environment file, from which its containerd gets them. */
#pragma once

#include "proto/codec/mp.h"
#include "setup/machine/machine.h"

/* Copies the proxy variables into m->node.options and this process's environment. Does nothing if the shell sets no
 * proxy. NO_PROXY is extended with this machine, the cluster's ranges and domains, and the addresses in `masters`,
 * which is the "masters" list from /logship/join. */
int proxy_variables_import(struct machine *m, struct mp masters, struct error *err);

enum proxy_variable { PROXY_HTTP, PROXY_HTTPS, PROXY_EXCEPTIONS, PROXY_VARIABLES };
/* Returns the variable's value in this shell as an interned string, or NULL if it is unset or empty. */
const char *proxy_variables_get(enum proxy_variable variable);
