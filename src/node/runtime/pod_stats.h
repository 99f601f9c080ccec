/* Measures a pod's network traffic and the usage of its PersistentVolumeClaims, for metrics. The functions block and
 * are meant for worker threads. */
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
    char interface[16]; /* The interface's name, such as "eth0", or "" if it is unknown. */
    uint64_t received[TRAFFIC_COUNTERS], sent[TRAFFIC_COUNTERS];
};
/* Reads the counters of the pod's first network interface, through the running container with the ID `container`.
 * Returns false if the pod uses the host network or the container has just exited. */
bool runtime_pod_traffic(const struct runtime_pod *p, const char *container,
                         struct pod_traffic *out);
/* Parses the counters of the first interface other than loopback from the contents of /proc/PID/net/dev. Returns false
 * if there is none. It does no I/O. */
bool traffic_read(struct str text, struct pod_traffic *out);

struct claim_stats {
    char name[CLAIM_NAME];
    uint64_t size, free, used; /* These sizes are in bytes. */
    uint64_t inodes, inodes_free;
};
/* Measures the pod's claims and returns the number of results. The caller frees *out with mem_free. */
size_t runtime_pod_claims(const struct runtime_pod *p, struct claim_stats **out);

#endif
