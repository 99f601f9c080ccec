#pragma once

#include "base/str.h"
#include "proto/node/network_providers.h"
#include "proto/scalar/address.h"

/* The identity and addresses of the local node, shared by all network components. */
struct network_self {
    istr node;
    /* The node's addresses, one for each IP family. An unused entry has size 0. */
    struct ip ips[2];
    /* The node's pod CIDRs. pod_device_address gives the node's own address for each, where its DNS server listens. */
    struct ip_range ranges[2];
    /* The address at which pods reach the API, if this node cannot reach the masters' own addresses. Otherwise api_ip
     * has size 0. */
    struct ip api_ip;
    uint16_t api_port;
    const char *dir; /* The network directory, DIR/network. */
    /* The name ("lsXXXXXXXX") of an empty bridge that holds the node's own addresses in its pod CIDRs, and the routes
     * to cluster IPs. */
    const char *device;
    unsigned mtu;       /* The value of --mtu, or 0 if it was not given. */
    unsigned providers; /* A mask of enum network_providers. */
    /* The cluster's pod CIDRs if a plugin assigns the addresses of pods, which may ignore the CIDRs of nodes. */
    struct ip_range plugin_ranges[2];
};
