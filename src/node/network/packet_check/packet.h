/* Builds raw IPv4 UDP packets, and recognizes them without parsing, because pods can send packets to the same device.
 * It does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/scalar/address.h"

struct packet {
    struct ip from, to;
    uint16_t from_port, to_port;
    struct str data;
};
void packet_write(const struct packet *p, struct buf *out);
/* The number of bytes at the start of a packet that packet_matches needs. */
enum { PACKET_HEAD = 24 };
/* Returns whether the bytes have the addresses and ports of `p`, at the positions where packet_write puts them. */
bool packet_matches(const char head[PACKET_HEAD], const struct packet *p);
