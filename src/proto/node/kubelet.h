/* Determines whether a node runs Logship's agent or the Kubernetes kubelet, and parses the resource usage that a
 * kubelet reports. These functions do no I/O. */
#pragma once

#include "proto/node/usage.h"

/* The path to request from a kubelet's server. kubelet_usage_read parses the response. */
#define KUBELET_SUMMARY_TARGET "/stats/summary?only_cpu_and_memory=true"

/* The managed-by label value of the EndpointSlices that direct kube-proxy to the DNS servers on Logship's nodes. */
#define NODE_DNS_MANAGER "node-dns.logship.io"

/* These two functions return whether the node runs a kubelet or Logship's agent. Both return false for a simulated
 * node, and for a Node that has not reported its status yet. */
bool node_runs_kubelet(const struct object *node);
bool node_runs_agent(const struct object *node);
bool node_is_simulated(const struct object *node);
/* Returns whether the node runs an agent that gives its mirror pods no owner. */
bool node_runs_older_agent(const struct object *node);

/* Appends the address of the server of the node's agent or kubelet, like "10.0.0.7:10250". */
int node_server_address(const struct object *node, struct buf *out, struct error *err);

/* Returns the pod with this name if it is bound to the kubelet's node, and NULL otherwise. */
typedef const struct object *kubelet_pod_fn(void *ctx, struct str ns, struct str name);
/* Converts a kubelet's stats summary into a new usage report, whose timestamps are not set. Containers that have no
 * metrics yet, and pods that `find_pod` does not return, are left out. */
struct usage_report *kubelet_usage_read(struct mp summary, kubelet_pod_fn *find_pod, void *ctx);
