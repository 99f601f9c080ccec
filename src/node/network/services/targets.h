/* Selects the endpoints that receive the connections to a Service port. It does no I/O. */
#pragma once

#include "node/network/view/self.h"
#include "node/network/view/view.h"

/* The limit for one port. Further endpoints get no connections. */
enum { TARGETS_MAX = 65536 };

struct target {
    struct ip ip;
    uint16_t port;
};
struct targets { /* A sorted list of endpoints without duplicates. */
    struct target *at;
    unsigned count, cap;
};

enum targets_scope {
    /* Endpoints anywhere in the cluster, or only nearby ones if topology hints say so. */
    TARGETS_CLUSTER,
    TARGETS_NODE,
    /* Endpoints on any node of this machine. Nodes that share a machine also share its addresses, so from outside they
     * look like one node. */
    TARGETS_MACHINE,
};

/* Stores the ready endpoints in the scope in *out. If there are none, it takes those that are terminating but still
 * serving. At each step, the fallback endpoints of an imported Service count only if there are no others. For
 * kube-system/kube-dns, the last resort is the node's own DNS server. default/kubernetes leads to self->api_ip instead,
 * if that is set. */
void targets_find(struct view *v, const struct network_self *self, const struct view_service *s,
                  const struct view_port *port, uint8_t ip_size, enum targets_scope scope,
                  struct targets *out);
void targets_free(struct targets *t);
/* Appends those endpoints of the Service whose addresses stand in for masters that listen on this machine's loopback
 * address. */
void targets_stand_ins(struct view *v, const struct network_self *self,
                       const struct view_service *s, const struct view_port *port,
                       struct targets *out);

int target_compare(const void *a, const void *b); /* A qsort comparator for struct target. */
bool targets_contain(const struct targets *t, const struct target *target);

/* Returns the number of the Service's ready endpoints on this machine. */
unsigned targets_count_here(struct view *v, const struct view_service *s);
