/* Warns if an administrator's firewall would drop pod traffic, and says how to allow it. Docker's rules cause no
 * warning, because the agent handles them. */
#pragma once

#include "proto/scalar/address.h"
#include "setup/machine/check_report.h"

/* Checks the firewall against the cluster's pod ranges. Returns whether it is in the way. */
bool firewall_check(const struct ip_range *pods, unsigned count, struct check_report *r);
/* Prints the findings for a local cluster, whose pods are in 10.N.0.0/16, and possibly in fd00:10:N::/48. */
void firewall_check_local_cluster(unsigned n, bool has_ipv6);
