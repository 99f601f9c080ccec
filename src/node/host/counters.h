/* Counts and times what the node does, for its /metrics page and under the kubelet's names. The counters belong to the
 * process, and any thread may call these functions. */
#pragma once

#include "base/buf.h"

/* The values of the counters whose names end in _MS or _US are durations, which are kept in histograms. */
enum node_counter {
    COUNTER_API_REQUESTS,
    COUNTER_API_REQUEST_US,
    COUNTER_CERTIFICATE_ERRORS,
    COUNTER_CGROUP_US,
    COUNTER_CONTAINER_ERRORS,
    COUNTER_CONTAINERS_STARTED,
    COUNTER_CONTAINERS_TERMINATED,
    COUNTER_DEVICE_ALLOCATE_US,
    COUNTER_DEVICE_REGISTRATIONS,
    COUNTER_DNS_FORWARD_FAILURES,
    COUNTER_DNS_FORWARDED,
    COUNTER_DNS_QUERIES,
    COUNTER_DNS_RESTARTS,
    COUNTER_EVICTIONS,
    COUNTER_POD_ERRORS,
    COUNTER_POD_RESOURCES_ALLOCATABLE,
    COUNTER_POD_RESOURCES_GET_ERRORS,
    COUNTER_POD_RESOURCES_GETS,
    COUNTER_POD_RESOURCES_LISTS,
    COUNTER_POD_RESOURCES_REQUESTS,
    COUNTER_PODS_STARTED,
    COUNTER_STEP_MS,
    COUNTER_VOLUME_MS,
    NODE_COUNTERS
};

/* The limit of the series of one counter. Further combinations of labels are counted with overflow="true". */
enum { COUNTER_SERIES_MAX = 500 };

/* Adds a value to the series whose labels the format gives, such as `code="200",method="GET"`. The labels' values must
 * need no escaping. Adding 0 to a counter makes its series appear, so that rate() can see the first event. */
void counter_add(enum node_counter counter, uint64_t value, const char *labels, ...)
    __attribute__((format(printf, 3, 4)));
/* Works like counter_add for a counter without labels. */
void counter_add_plain(enum node_counter counter, uint64_t value);
void counters_put_metrics(struct buf *out);
