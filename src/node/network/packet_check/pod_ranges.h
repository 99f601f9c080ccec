/* Computes the pod addresses and CIDRs needed to test whether the firewall passes pod traffic, and to suggest a fix. It
 * does no I/O. */
#pragma once

#include "node/network/routes/peers.h"

/* Returns the cluster-wide pod CIDR, which is the one in `masters` that contains this node's CIDR `own`. If none does,
 * returns the smallest CIDR that covers the pod CIDRs of all nodes. */
struct ip_range pod_ranges_whole(const struct view *v, const struct ip_range *masters,
                                 unsigned count, struct ip_range own);

enum { POD_RANGES_ENDS = 2 };
/* Picks an IPv4 address that no pod has from both the lowest and the highest pod CIDR in `peers`, and returns how many
 * addresses it wrote. A firewall rule for a single CIDR that allows both addresses also allows everything between
 * them. */
unsigned pod_ranges_ends(const struct peer_routes *peers, struct ip out[POD_RANGES_ENDS]);
