/* Identifies the program whose firewall rules drop pod traffic, from the output of `nft list chains`. It does no
 * I/O. */
#ifndef LOGSHIP_NODE_NETWORK_PACKET_CHECK_DROPPING_PROGRAM_H
#define LOGSHIP_NODE_NETWORK_PACKET_CHECK_DROPPING_PROGRAM_H

#include "base/buf.h"
#include "base/str.h"
#include "proto/scalar/address.h"

/* WAY_FORWARD is traffic between pods and others. WAY_INPUT is traffic from pods to the node itself. */
enum way { WAY_FORWARD, WAY_INPUT, WAYS };

/* Appends the name of a program whose chain drops packets by default, such as "Docker (chain ip filter FORWARD)".
 * firewalld is named whenever its table exists. Returns false if there is no such program. */
bool dropping_program_put_name(struct str chains, enum way way, struct buf *out);
/* Appends a sentence that names the program and says how to allow the traffic of the pods in `range`. `legacy` says
 * that iptables-legacy rules exist, which nft does not list. Returns false if no program is known that could drop the
 * packets. */
bool dropping_program_put(struct str chains, bool legacy, enum way way, struct ip_range range,
                          struct buf *out);

#endif
