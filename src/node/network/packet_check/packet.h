/* Builds and parses raw IPv4 UDP packets. It does no I/O. */
#ifndef LOGSHIP_NODE_NETWORK_PACKET_CHECK_PACKET_H
#define LOGSHIP_NODE_NETWORK_PACKET_CHECK_PACKET_H

#include "base/buf.h"
#include "proto/scalar/address.h"

struct packet {
    struct ip from, to;
    uint16_t from_port, to_port;
    struct str data;
};
void packet_write(const struct packet *p, struct buf *out);
/* Parses a packet. Returns false if it is not an IPv4 UDP packet. */
bool packet_read(struct str bytes, struct packet *out);

#endif
