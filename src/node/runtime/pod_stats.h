/* What a pod's network carries and its claims hold, for metrics. Blocking, for worker threads. */
#ifndef LOGSHIP_NODE_RUNTIME_POD_STATS_H
#define LOGSHIP_NODE_RUNTIME_POD_STATS_H

#include "node/runtime/runtime.h"
#include "proto/object/pod.h"

enum traffic_counter {
    TRAFFIC_BYTES,
    TRAFFIC_PACKETS,
    TRAFFIC_ERRORS,
    TRAFFIC_DROPPED,
    TRAFFIC_COUNTERS
};
struct pod_traffic {
    char interface[16]; /* "eth0"; "": not known */
    uint64_t received[TRAFFIC_COUNTERS], sent[TRAFFIC_COUNTERS];
};
/* Of the pod's first interface. False: it has the node's network, or this container has just ended. */
bool runtime_pod_traffic(const struct runtime_pod *p, const char *container,
                         struct pod_traffic *out);
/* The same from the text of /proc/PID/net/dev. Pure. */
bool traffic_read(struct str text, struct pod_traffic *out);

struct claim_stats {
    char name[CLAIM_NAME];
    uint64_t size, free, used; /* bytes */
    uint64_t inodes, inodes_free;
};
/* *out: mem_free. */
size_t runtime_pod_claims(const struct runtime_pod *p, struct claim_stats **out);

#endif
