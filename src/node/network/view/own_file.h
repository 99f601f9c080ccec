/* Reads and writes DIR/network/own. This file stores the node's pod CIDRs and address, and the cluster's Service and
 * pod CIDRs. They are needed to start while the masters are down, and to remove the node. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

struct own_file {
    struct ip_range ranges[2];
    unsigned range_count; /* The number of this node's pod CIDRs, or 0 if they are unknown. */
    struct ip address;    /* The node's address. Its size is 0 if it is unknown. */
    struct ip_range services[2];
    unsigned service_count; /* The number of Service CIDRs, or 0 if they are unknown. */
    struct ip_range pods[2];
    unsigned pod_count; /* The number of cluster-wide pod CIDRs, or 0 if they are unknown. */
    unsigned providers; /* The mask of enum network_providers that is in effect. */
};
/* Reads the file from `dir`, which is DIR/network here and in own_file_write. If the file is missing, all fields are
 * unknown. */
void own_file_read(const char *dir, struct own_file *out);
int own_file_write(const char *dir, const struct own_file *own, struct error *err);
