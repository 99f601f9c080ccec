/* Converts the addresses and ports that a NetworkPolicy rule allows into the form that nftables sets require: sorted
 * ranges that neither overlap nor touch. It does no I/O. */
#pragma once

#include "node/network/policies/spec.h"

enum { SPAN_PORT_SIZE = 2 }; /* A port is stored as a two-byte struct ip. */

struct span {
    struct ip first, last;
};
struct spans {
    struct span *items; /* The caller frees this array with mem_free. */
    size_t count, cap;
};

/* Returns the addresses of the rule's ipBlocks for one IP family, minus their `except` ranges. */
struct spans spans_of_blocks(const struct policy_rule *r, uint8_t ip_size);
/* Returns the rule's numeric ports for one protocol. Named ports are left out. */
struct spans spans_of_ports(const struct policy_rule *r, uint8_t protocol);
/* Appends the span in nft syntax, such as "80" or "10.0.0.1 - 10.0.0.9". */
void span_write(const struct span *s, struct buf *out);
