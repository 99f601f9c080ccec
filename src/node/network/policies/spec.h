/* Parses the spec of a NetworkPolicy into C structures. It does no I/O. */
#pragma once

#include "base/str.h"
#include "kube/selector/selector.h"
#include "node/network/view/view_object.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

enum policy_direction { INGRESS, EGRESS, DIRECTIONS };

struct policy_port {
    uint8_t protocol;
    uint16_t first, last; /* The port range. A `first` of 0 means all ports of the protocol. */
    istr name; /* The name of a port on the destination pod, or NULL if the port is numeric. */
};
struct policy_peer {
    /* The key of the peer's pod group (groups.h). It is empty if the peer is an ipBlock. */
    struct str key;
    struct ip_range range, *except;
    unsigned except_count;
};
struct policy_rule {
    struct policy_peer *peers; /* The allowed peers. An empty list allows every peer. */
    struct policy_port *ports; /* The allowed ports. An empty list allows every port. */
    unsigned peer_count, port_count;
    /* The keys of two groups (groups.h): all pods that the rule's peers select, and all of its named ports. A key is
     * empty if there are none. */
    struct str pods_key, ports_key;
};
struct policy_spec {
    struct selector *pods; /* Selects the pods in the policy's namespace that it isolates. */
    bool isolates[DIRECTIONS];
    struct policy_rule *rules[DIRECTIONS];
    unsigned rule_counts[DIRECTIONS];
    /* The remaining fields are set by isolation.c. */
    struct view_object object;
    unsigned number; /* The number used in the names of the policy's chains. */
    bool in_chain;   /* The policy has selected a pod on this node. */
};

/* Parses a spec. `ns` is the policy's namespace. The masters have validated the spec, so this function reports no
 * errors. Any part that makes no sense allows nothing. */
struct policy_spec *policy_spec_new(struct str ns, struct mp spec);
void policy_spec_free(struct policy_spec *s);
