/* Checks what a node with real containers needs of its machine. `node` holds the options that its agent will get. */
#pragma once

#include "proto/scalar/address.h"
#include "setup/machine/check_report.h"
#include "setup/machine/machine.h"

void node_checks_programs(const struct options_file *node, struct check_report *r);
/* Checks that the node's ports are free. Call it only while the agent is not running. */
void node_checks_ports(const struct machine *m, const struct options_file *node,
                       struct check_report *r);
/* Returns whether the node uses the cluster's own pod network, rather than one from --cri or --cni-conf. */
bool node_checks_has_own_network(const struct options_file *node);

/* Warns if an administrator's firewall would drop pod traffic, and returns whether it would. Docker's rules cause no
 * warning, because the agent handles them. */
bool firewall_check(const struct ip_range *pods, unsigned count, struct check_report *r);
/* Prints the findings for a local cluster, whose pods are in 10.N.0.0/16, and possibly in fd00:10:N::/48. */
void firewall_check_local_cluster(unsigned n, bool has_ipv6);

/* Checks the proxy settings that are taken over from the shell. All findings are warnings, and none quotes a URL, which
 * may contain a password. */
void proxy_check(const struct machine *m, bool as_master, bool pulls_images,
                 struct check_report *r);
