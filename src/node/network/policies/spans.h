/* The addresses and port numbers that a rule allows, as the kernel's sets want them: sorted spans that
 * neither overlap nor touch. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_SPANS_H
#define LOGSHIP_NODE_NETWORK_POLICIES_SPANS_H

#include "node/network/policies/spec.h"

enum { SPAN_PORT_SIZE = 2 }; /* A port is kept like an address of two bytes. */

struct span {
    struct ip first, last;
};
struct spans {
    struct span *items; /* for mem_free */
    size_t count, cap;
};

/* Of the rule's ipBlocks of one family, without their exceptions. */
struct spans spans_of_blocks(const struct policy_rule *r, uint8_t ip_size);
/* Of the rule's ports of one protocol, but for those with names. */
struct spans spans_of_ports(const struct policy_rule *r, uint8_t protocol);
void span_write(const struct span *s, struct buf *out); /* "80", "10.0.0.1 - 10.0.0.9" */

#endif
