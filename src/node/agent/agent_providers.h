/* Decides how far the node can follow the cluster's network providers (proto/node/network_providers.h), reports that,
 * and makes pods wait for a network plugin. agent_network.c carries out the changes. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

#include <stdatomic.h>

struct agent;
struct pod_brief;

struct agent_providers {
    unsigned wanted;           /* What the masters last asked for. */
    struct error obstacle;     /* Why the node keeps another pod network, if it does. */
    struct buf message;        /* The storage for the message of the Node's condition. */
    atomic_bool awaits_plugin; /* Only pods in the host's network can start. */
};

/* Returns the wanted providers, but with the current pod network if that cannot change now. */
unsigned agent_providers_choose(struct agent *a);
/* Call this when the node has started with its providers, or has changed them. The call blocks. */
void agent_providers_changed(struct agent *a);
/* Call this every second. */
void agent_providers_poll(struct agent *a);
/* Returns E_BUSY if the pod has to wait for a network plugin. Any thread may call it. */
int agent_providers_admit(const struct agent *a, const struct pod_brief *pod, struct error *err);
/* Changes to the wanted providers if that has become possible (agent_network.c). */
void agent_network_follow(struct agent *a);
