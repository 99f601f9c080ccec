/* Looks up the machine's network interfaces, and converts between struct ip and socket addresses. */
#pragma once

#include "proto/scalar/address.h"

#include <net/if.h>
#include <sys/socket.h>

struct interface {
    char name[IF_NAMESIZE];
    unsigned mtu;
    /* A global address of the other IP family on this interface. Its size is 0 if there is none. */
    struct ip other;
};
/* Finds the interface that has this address. Returns false if there is none. */
bool interface_find(struct ip ip, struct interface *out);
/* Returns the IP address in `sa`. Its size is 0 if `sa` is NULL or is not an IP socket address. */
struct ip ip_of_socket(const struct sockaddr *sa);
struct sockaddr_storage ip_to_socket(struct ip ip, uint16_t port);
/* Returns the prefix length of a netmask, such as 24 for 255.255.255.0. */
uint8_t ip_mask_bits(struct ip mask);
