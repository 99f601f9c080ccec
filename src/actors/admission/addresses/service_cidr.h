/* Reads the ServiceCIDRs that add ranges to those of the masters' --service-cluster-ip-range. These functions do no
 * I/O. */
#pragma once

#include "actors/admission/addresses/node_ranges.h"
#include "proto/object/condition.h"
#include "proto/object/ip_address.h"
#include "proto/object/object.h"
#include "proto/scalar/address.h"

/* The ServiceCIDR `kubernetes` adds nothing, because it only shows the masters' ranges. */
static inline bool service_cidr_is_added(const struct object *o)
{
    return !str_is(object_name(o), DEFAULT_SERVICE_CIDR);
}

/* Returns whether new cluster IPs may come from this added ServiceCIDR. As in Kubernetes, they may before the Ready
 * condition is written. */
static inline bool service_cidr_is_open(const struct object *o)
{
    struct mp ready = status_condition(o->status, "Ready");
    return service_cidr_is_added(o) && !o->deleted_s &&
           (ready.type != MP_MAP || mp_is(mp_get(ready, "status"), "True"));
}

/* Reads spec.cidrs, and returns the number of ranges. */
static inline unsigned service_cidr_ranges(const struct object *o, struct ip_range out[2])
{
    unsigned count = 0;
    for (struct mp_iter it = mp_items(doc_path(o->body, "spec.cidrs"));
         count < 2 && mp_iter_next(&it);)
        count += ip_range_parse(mp_str(it.value), &out[count]);
    return count;
}

/* `pods` holds the cluster's pod ranges. If `count` is 0, the default is used. */
static inline bool service_cidr_overlaps_pods(const struct object *o, const struct ip_range *pods,
                                              unsigned count)
{
    struct ip_range ranges[2];
    if (!count) pods = &node_ranges_default, count = 1;
    for (unsigned i = service_cidr_ranges(o, ranges); i--;)
        for (unsigned k = 0; k < count; k++)
            if (ip_ranges_overlap(ranges[i], pods[k])) return true;
    return false;
}
