/* Says which parts of the cluster network are left to other programs. The masters derive a mask of these bits from the
 * cluster's settings and send it in each welcome. A node reports the mask that it has in effect as a condition, unless
 * that is 0, which means that everything is built in. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

enum network_providers {
    /* The runtime uses the machine's standard CNI directories, into which plugins install themselves. */
    PROVIDERS_STANDARD_CNI = 1,
    /* A plugin gives pods their addresses and routes their traffic. This implies PROVIDERS_STANDARD_CNI. */
    PROVIDERS_EXTERNAL_PODS = 2,
    PROVIDERS_EXTERNAL_SERVICES = 4,
    PROVIDERS_EXTERNAL_POLICIES = 8,
    PROVIDERS_ALL = 15,
    /* In a welcome, the master cannot read the settings, so the node keeps what it has. */
    PROVIDERS_UNKNOWN = 16,
};

#define PROVIDERS_CONDITION "NetworkProviders"
/* The condition's reason on a node with --cri or --cni-conf, to which the settings do not apply. */
#define PROVIDERS_OWN_NETWORK "OwnNetwork"
/* With "true" in this annotation of a Node, an administrator vouches for its network and its policies. */
#define PROVIDERS_ANNOTATION "node.logship/own-network"
/* The message of the Ready condition begins with this text while a node lacks only its network plugin. Commands up to
 * version 0.3.0 rely on that, so the text must not change. */
#define PROVIDERS_AWAITED "waiting for a network plugin, because pod-network is external"

/* Appends the condition's message. `obstacle` says why the node does not follow the settings, and may be NULL. */
void network_providers_write(unsigned providers, const char *obstacle, struct buf *out);
/* Returns the mask in such a message, and ignores what it does not know. `obstacle` may be NULL. */
unsigned network_providers_read(struct str text, struct str *obstacle);

struct object;
/* Returns the mask that a Node reports. */
unsigned network_providers_of(const struct object *node, struct str *obstacle);
/* Returns whether the node's agent has a network of its own, to which the settings do not apply. */
bool node_has_own_network(const struct object *node);

struct doc;
/* Returns whether a running pod with this body would lose its address or its DNS server if another pod network took
 * over. */
bool network_providers_bind_pod(const struct doc *body);
