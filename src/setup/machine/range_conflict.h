/* Decides whether a cluster's pod and Service ranges conflict with a machine's network. This module does no I/O. */
#pragma once

#include "proto/scalar/address.h"

enum range_use { RANGE_PODS, RANGE_SERVICES, RANGE_USES };

/* The address ranges of a cluster. Pods and Services each have either one range, or one per IP family. A count of 0
 * means that the ranges are unknown. */
struct cluster_ranges {
    struct ip_range of[RANGE_USES][2];
    unsigned count[RANGE_USES];
    bool has_network_plugin; /* The setting pod-network is external. */
};

/* An address that the machine has, or a gateway, name server or network that it must be able to reach. */
struct network_item {
    enum { HOST_ADDRESS, HOST_GATEWAY, HOST_NAME_SERVER, HOST_ROUTE } kind;
    struct ip ip;
    uint8_t bits;       /* The prefix length of an address's network, or of a route. */
    const char *device; /* The network interface, or "" if the item has none. */
};

enum range_conflict {
    RANGE_FREE,
    /* The range overlaps a route, so hosts on that route may have addresses in the range. */
    RANGE_SHARED,
    RANGE_TAKEN, /* An address that the machine needs is in the range. */
};

/* Returns how the item conflicts with the ranges for this use. Unless the result is RANGE_FREE, appends the cause to
 * `why`, as a sentence without the final period. Interfaces and routes that node agents have created never conflict. */
enum range_conflict range_conflict_find(const struct cluster_ranges *ranges, enum range_use use,
                                        const struct network_item *item, struct buf *why);
/* Returns the name of the command-line option that sets the ranges for this use. */
const char *range_option(enum range_use use);
