/* A NetworkPolicy's spec. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_SPEC_H
#define LOGSHIP_NODE_NETWORK_POLICIES_SPEC_H

#include "base/str.h"
#include "kube/selector/selector.h"
#include "node/network/view/view_object.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

enum policy_direction { INGRESS, EGRESS, DIRECTIONS };

struct policy_port {
    uint8_t protocol;
    uint16_t first, last; /* 0: all ports of the protocol */
    istr name;            /* a port of the destination pod; NULL: a number */
};
struct policy_peer {
    struct str key; /* of its group of pods (groups.h); n == 0: addresses */
    struct ip_range range, *except;
    unsigned except_count;
};
struct policy_rule {
    struct policy_peer *peers; /* none: everybody */
    struct policy_port *ports; /* none: all */
    unsigned peer_count, port_count;
    /* The keys of two groups: all pods that its peers select, and all ports that it names; n == 0: none. */
    struct str pods_key, ports_key;
};
struct policy_spec {
    struct selector *pods; /* that it isolates, in its namespace */
    bool isolates[DIRECTIONS];
    struct policy_rule *rules[DIRECTIONS];
    unsigned rule_counts[DIRECTIONS];
    /* These are set by isolation.c: */
    struct view_object object;
    unsigned number; /* names its chains */
    bool in_chain;   /* It has selected a pod of this node. */
};

/* `ns`: the policy's own namespace. What masters have checked is not checked again: a part that
 * makes no sense allows nothing. */
struct policy_spec *policy_spec_new(struct str ns, struct mp spec);
void policy_spec_free(struct policy_spec *s);

#endif
