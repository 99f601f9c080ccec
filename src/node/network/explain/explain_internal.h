/* Declarations shared by the files that explain a connection. explain.c parses the request and writes the explanation.
 * path.c describes the path to a single endpoint. */
#pragma once

#include "node/network/explain/explain.h"
#include "node/network/explain/judge.h"

/* The owner of an address: this node, a pod on this node, a pod on another node, or anything else. */
enum place { PLACE_NODE, PLACE_OWN_POD, PLACE_POD, PLACE_OUTSIDE };

struct explaining {
    struct view *view;
    const struct network_self *self;
    struct judge judge;
    struct ip from;
    enum place from_place;
    struct buf *out;
};

enum place place_of(const struct explaining *x, struct ip ip);
/* Appends a description of the address's owner, such as "pod shop/a on node n1", "node n2" or "outside of the
 * cluster". */
void put_place(const struct explaining *x, struct ip ip, struct buf *out);
/* Returns whether the NetworkPolicies allow a connection to this endpoint, and appends the deciding policies to
 * x->out. */
bool path_is_open(struct explaining *x, const struct target *to, uint8_t protocol);
