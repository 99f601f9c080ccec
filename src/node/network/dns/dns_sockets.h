/* The listening sockets of the DNS server. The agent binds them and keeps them open, but never reads from them. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

enum { DNS_PORT = 53, DNS_BACKLOG = 128 };

struct dns_sockets {
    struct dns_socket_pair {
        int udp, tcp;
    } pairs[2];
    unsigned count;
};

/* Listens for UDP and TCP on the addresses, which need not exist yet. Other processes may listen on the same port,
 * because a new agent starts before the one that it replaces has exited. */
int dns_sockets_open(struct dns_sockets *out, const struct ip addresses[2], uint16_t port,
                     struct error *err);
void dns_sockets_close(struct dns_sockets *s);
