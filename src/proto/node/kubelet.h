/* Tells which program runs a node, and reads what Kubernetes' kubelet reports of its use of resources. Pure. */
#ifndef LOGSHIP_PROTO_NODE_KUBELET_H
#define LOGSHIP_PROTO_NODE_KUBELET_H

#include "proto/node/usage.h"

/* The request to a kubelet's server that kubelet_usage_read reads the answer of. */
#define KUBELET_SUMMARY_TARGET "/stats/summary?only_cpu_and_memory=true"

/* The manager of the EndpointSlices that lead kube-proxy to the DNS servers of Logship's nodes. */
#define NODE_DNS_MANAGER "node-dns.logship.io"

/* Both are false for a simulated node, and for a Node on which nothing has reported yet. */
bool node_runs_kubelet(const struct object *node);
bool node_runs_agent(const struct object *node);

/* Appends the address of the server of the node's agent or kubelet, like "10.0.0.7:10250". */
int node_server_address(const struct object *node, struct buf *out, struct error *err);

/* Returns the pod with this name if it is bound to the kubelet's node, and NULL otherwise. */
typedef const struct object *kubelet_pod_fn(void *ctx, struct str ns, struct str name);
/* Makes a report, without its times, of a kubelet's summary. Containers that have no figures yet, and pods that
 * `find_pod` does not return, are left out. */
struct usage_report *kubelet_usage_read(struct mp summary, kubelet_pod_fn *find_pod, void *ctx);

#endif
