/* How much CPU and memory the containers of one node use, as its agent reports it every ten seconds.
 * Such figures never reach the log. A report is immutable, counted by references, and may be read by
 * any thread. */
#ifndef LOGSHIP_PROTO_NODE_USAGE_H
#define LOGSHIP_PROTO_NODE_USAGE_H

#include "proto/object/object.h"

/* Of one container: 32 bytes, since a cluster has a million of them. */
struct usage_sample {
    struct uid pod;     /* zero: the whole node */
    uint64_t memory;    /* bytes that cannot be reclaimed at once: the working set */
    uint32_t cpu;       /* millionths of a core, on average over the report's window */
    uint32_t container; /* its place in spec.containers; then come those of spec.initContainers */
};

struct usage_report {
    atomic_uint refs;
    uint32_t window_ms;  /* the time that the figures are about; it ended at `at_ms` */
    int64_t at_ms;       /* Unix time on the master that received the report */
    uint64_t arrived_ms; /* the same on its monotonic clock */
    uint32_t count;
    bool is_polled; /* The leader has fetched it from a kubelet, so it is no heartbeat. */
    struct usage_sample stats[]; /* by pod and container; the node's own is the first */
};
struct usage_report *usage_report_ref(struct usage_report *r); /* NULL stays NULL */
void usage_report_unref(struct usage_report *r);               /* NULL is fine */

/* Appends a report as msgpack; the figures may be in any order. */
void usage_write(uint32_t window_ms, const struct usage_sample *stats, size_t count,
                 struct buf *out);
/* A new report without its times; NULL: these bytes are none. */
struct usage_report *usage_read(struct mp encoded);

/* The containers of a pod, or with a zero uid the node itself. Returns how many there are; *first
 * is the first of them. */
size_t usage_find(const struct usage_report *r, const struct uid *pod,
                  const struct usage_sample **first);
/* The container's name in the pod's spec; empty if there is none. */
struct str usage_container_name(const struct usage_sample *sample, const struct doc *pod_body);

#endif
