/* Checks what a node with real containers needs of its machine. `node` holds the options that its agent will get. */
#pragma once

#include "setup/machine/check_report.h"
#include "setup/machine/machine.h"

void node_checks_programs(const struct options_file *node, struct check_report *r);
/* Checks that the node's ports are free. Call it only while the agent is not running. */
void node_checks_ports(const struct machine *m, const struct options_file *node,
                       struct check_report *r);
/* Returns whether the node uses the cluster's own pod network, rather than one from --cri or --cni-conf. */
bool node_checks_has_own_network(const struct options_file *node);
