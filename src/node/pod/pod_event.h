/* Builds the Event object for something that happened to a pod, in the same form as the kubelet. It does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"
#include "proto/codec/mp.h"

#include <stdint.h>

struct pod_event {
    struct str ns, pod, uid; /* The pod's namespace, name and UID. */
    /* The container's name, or empty if the Event is about the whole pod. */
    struct str container;
    const char *list; /* The field of the spec that has the container, or NULL for "containers". */
    struct str host, message; /* The node's name, and the Event's message. */
    const char *reason;
    bool warning;
    unsigned count; /* The number of occurrences. 0 is treated as 1. */
    /* The Unix times of the first and the current occurrence. If first_s is 0, at_s is used for both. */
    int64_t first_s, at_s;
};
void pod_event_put(const struct pod_event *e, struct buf *out);
/* Returns the value of `list` for the named container. It is a constant string. */
const char *pod_event_list_of(struct mp spec, const char *container);

/* Returns a name for the Event. It is unique for the pod as long as the caller increments `number` for each Event. The
 * caller frees the result with mem_free. */
char *pod_event_name(const struct pod_event *e, uint64_t number);
