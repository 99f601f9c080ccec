/* The CPU and memory usage of the containers on one node, which the node's agent reports every ten seconds. These
 * metrics are never written to the log. A report is immutable and reference-counted, and any thread may read it. */
#pragma once

#include "proto/object/object.h"

/* The usage of one container. It is kept to 32 bytes, because a cluster can have a million containers. */
struct usage_sample {
    struct uid pod; /* The pod's UID, or zero for the sample of the whole node. */
    /* The working set in bytes, which is the memory that cannot be reclaimed immediately. */
    uint64_t memory;
    /* The CPU usage in millionths of a core, averaged over the report's window. */
    uint32_t cpu;
    /* The container's index in spec.containers. The containers of spec.initContainers are numbered after those. */
    uint32_t container;
};

struct usage_report {
    atomic_uint refs;
    /* The length of the period that the samples cover. The period ended at `at_ms`. */
    uint32_t window_ms;
    /* The Unix time at which a master received the report, by that master's clock. */
    int64_t at_ms;
    uint64_t arrived_ms; /* The time of receipt by the master's monotonic clock. */
    uint32_t count;
    /* The leader fetched the report from a kubelet, so it does not count as a heartbeat. */
    bool is_polled;
    /* The samples, sorted by pod and container. The sample of the whole node comes first. */
    struct usage_sample stats[];
};
/* Takes a reference and returns `r`, which may be NULL. */
struct usage_report *usage_report_ref(struct usage_report *r);
void usage_report_unref(struct usage_report *r); /* Releases a reference. `r` may be NULL. */

/* Appends a report, encoded as msgpack. The samples may be in any order. */
void usage_write(uint32_t window_ms, const struct usage_sample *stats, size_t count,
                 struct buf *out);
/* Decodes a report and returns a new reference, with the timestamps not set. Returns NULL if the value is not a valid
 * report. */
struct usage_report *usage_read(struct mp encoded);

/* Finds the samples of a pod's containers, or that of the node itself if the UID is zero. Returns their number and
 * points *first at the first one. */
size_t usage_find(const struct usage_report *r, const struct uid *pod,
                  const struct usage_sample **first);
/* Returns the name of the sample's container from the pod's spec, or an empty slice if the spec has no such
 * container. */
struct str usage_container_name(const struct usage_sample *sample, const struct doc *pod_body);
