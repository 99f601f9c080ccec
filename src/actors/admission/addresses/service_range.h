/* The ranges from which Services get their cluster IPs (of one or both IP families) and their node ports (30000 to
 * 32767). The log records the values that were allocated, so a range can be changed and existing Services keep their
 * addresses. */
#pragma once

#include "base/number_pool.h"
#include "proto/scalar/address.h"

#define SERVICE_PORTS "30000-32767"
enum {
    SERVICE_PORT_FIRST = 30000,
    SERVICE_PORT_COUNT = 2768,
    SERVICE_PORT_BAND = 86,
    /* Fixed offsets within the address range. Offset 0 is the network address. */
    SERVICE_PLACE_MASTERS = 1, /* The address of the Service `kubernetes`. */
    SERVICE_PLACE_DNS = 10,    /* The address of the Service `kube-dns`. */
};

extern struct ip_range service_range_default; /* It is set before main runs, and never changes. */

/* Parses the value of --service-cluster-ip-range, which is one range or an IPv4 and an IPv6 range. Returns false if the
 * value is malformed, or if a range is too small or too large (SERVICE_RANGE_LIMITS). */
MUST_CHECK bool service_ranges_parse(struct str text, struct ip_range out[2], unsigned *count);
#define SERVICE_RANGE_LIMITS "at least /29, for IPv6 from /64 to /125"
/* Returns whether masters without FEATURE_SERVICE_RANGE_SIZES accept a range of this size. */
bool service_range_has_classic_size(struct ip_range range);

/* Returns whether a Service can have this address. That excludes the first address of the range and, for IPv4, the
 * last one. */
bool service_range_offers(struct ip_range range, struct ip ip);
/* Returns the number of addresses from which the masters choose. These are the first ones that the range offers, and
 * fewer than 2^20 so that a pool stays small. A Service can request the others. */
uint32_t service_range_size(struct ip_range range);
/* Returns the number of addresses at the start of the range that are allocated last, to keep them available for
 * Services that request a specific address. */
uint32_t service_range_band(struct ip_range range);
/* Returns the zero-based index of an address among those from which the masters choose, or NUMBER_POOL_NONE if it is
 * not one of them. */
uint32_t service_address_index(struct ip_range range, struct ip ip);
const char *service_address_text(struct ip_range range, uint32_t index, char out[IP_TEXT]);

static inline uint32_t service_port_index(int64_t port)
{
    bool within = port >= SERVICE_PORT_FIRST && port < SERVICE_PORT_FIRST + SERVICE_PORT_COUNT;
    return within ? (uint32_t)(port - SERVICE_PORT_FIRST) : NUMBER_POOL_NONE;
}
