/* Reads the ServiceCIDRs that add ranges to those of the masters' --service-cluster-ip-range. These functions do no
 * I/O. */
#pragma once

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
