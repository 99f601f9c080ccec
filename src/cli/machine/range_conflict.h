/* Whether the address ranges of a cluster collide with the network that a machine is in. Pure. */
#ifndef LOGSHIP_CLI_MACHINE_RANGE_CONFLICT_H
#define LOGSHIP_CLI_MACHINE_RANGE_CONFLICT_H

#include "proto/scalar/address.h"

enum range_use { RANGE_PODS, RANGE_SERVICES, RANGE_USES };

/* Each use has one range, or one of each IP family. A count of 0 means that the ranges are not known. */
struct cluster_ranges {
    struct ip_range of[RANGE_USES][2];
    unsigned count[RANGE_USES];
};

/* Something that the machine has, or has to reach. */
struct network_item {
    enum { HOST_ADDRESS, HOST_GATEWAY, HOST_NAME_SERVER, HOST_ROUTE } kind;
    struct ip ip;
    uint8_t bits;       /* the prefix length of an address's network, or of a route */
    const char *device; /* "" if it has none */
};

enum range_conflict {
    RANGE_FREE,
    RANGE_SHARED, /* Hosts behind a route may have addresses of the range. */
    RANGE_TAKEN,  /* An address that the machine needs is in the range. */
};

/* Unless the result is RANGE_FREE, appends the cause to `why`, as a sentence without its full stop. What node agents
 * have set up themselves is no conflict. */
enum range_conflict range_conflict_find(const struct cluster_ranges *ranges, enum range_use use,
                                        const struct network_item *item, struct buf *why);
/* The option that chooses the ranges of this use. */
const char *range_option(enum range_use use);

#endif
