/* Computes a pod's total request or limit for a resource the way Kubernetes does, so that scheduling, quotas, limit
 * ranges and defaulting all agree. Amounts are in thousandths of a unit, and sums saturate at INT64_MAX. These
 * functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct amount {
    bool given;  /* The pod or at least one of its containers specifies the resource. */
    bool summed; /* The amount was computed as a sum over containers. */
    int64_t milli;
    /* A quantity whose suffix style should be used to print the amount. It points into the spec. */
    struct str like;
};

int64_t amount_sum(int64_t a, int64_t b);
/* Returns one container's amount of a resource. `which` is "requests" or "limits". `container` can be any map that has
 * a `resources` field. */
struct amount amount_of_container(struct mp container, const char *which, struct str resource);
/* Returns the sum over the regular containers and the sidecars. If an init container plus the sidecars that start
 * before it need more, returns that amount instead. For a container that has a limit but no request, the limit counts
 * as the request. */
struct amount amount_of_containers(struct mp spec, const char *which, struct str resource);
/* Returns the pod-level amount from spec.resources if there is one, and otherwise the result of amount_of_containers.
 * spec.overhead is not included. */
struct amount amount_of_pod(struct mp spec, const char *which, struct str resource);

/* Returns whether the resource can be set at the pod level in spec.resources. That applies to CPU, memory and huge
 * pages. */
bool resource_is_pod_level(struct str resource);
/* Returns whether spec.resources sets a pod-level resource. If so, it takes precedence over the containers'
 * resources. */
bool pod_has_resources(struct mp spec);
