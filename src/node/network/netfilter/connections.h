/* Deletes entries from the kernel's connection tracking table (conntrack), to end NAT translations that are no longer
 * valid. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

struct tracked_connection {
    /* `to` is the address that the client connected to, and `endpoint` is the one that replies. */
    struct ip to, endpoint;
    uint16_t to_port, endpoint_port;
};
typedef bool connection_ends_fn(void *arg, const struct tracked_connection *c);

/* Deletes the conntrack entries of this protocol for which `ends` returns true, so that their next packet starts a new
 * connection. The call blocks, for a few milliseconds with 10,000 connections. */
int connections_delete(uint8_t protocol, connection_ends_fn *ends, void *arg, struct error *err);
