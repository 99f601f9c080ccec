/* Tests the network between this machine and others. Each function blocks for at most a few seconds, apart from the
 * lookup of names. */
#pragma once

#include "proto/scalar/address.h"

enum { PORT_PROBES_MAX = 32 };

struct port_probe {
    const char *address; /* This has the form host:port. */
    const char *failure; /* The reason why no TCP connection was made, or NULL if one was. */
    bool is_refused;     /* A machine has the address, but nothing listens on the port. */
};
/* Connects to all addresses in parallel, and sets the `failure` of each. */
void network_probe_ports(struct port_probe *probes, size_t count);
/* Returns the size of the largest IP packet, among common sizes up to `most`, that reaches the host of `address`.
 * Returns 0 if that cannot be measured, as behind a firewall that drops UDP. */
unsigned network_probe_path_mtu(const char *address, unsigned most);
