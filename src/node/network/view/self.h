#ifndef LOGSHIP_NODE_NETWORK_VIEW_SELF_H
#define LOGSHIP_NODE_NETWORK_VIEW_SELF_H

#include "base/str.h"
#include "proto/scalar/address.h"

/* What all parts know of their own node. */
struct network_self {
    istr node;
    struct ip ips[2];          /* of the node, one of each family; size 0: none */
    struct ip_range ranges[2]; /* of its pods; the first address of each is the node's own in that
                                   network, and where its DNS server listens */
    const char *dir;           /* DIR/network */
    const char *device;        /* "lsXXXXXXXX": an empty bridge that holds the own addresses and
                                   the routes to cluster IPs */
};

#endif
