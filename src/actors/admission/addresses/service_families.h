/* Applies the Kubernetes dual-stack rules to the spec.ipFamilyPolicy, spec.ipFamilies and spec.clusterIPs of a Service.
 * It fills in missing fields, and rejects values that conflict with each other, with the cluster's ranges or with the
 * previous version of the Service. It does no I/O. */
#pragma once

#include "base/str.h"
#include "proto/codec/mp.h"

/* The dual-stack fields of a Service. An IP family is represented by its address size, which is 4 or 16 bytes. */
struct service_families {
    struct str type;
    /* SingleStack, PreferDualStack or RequireDualStack, or empty if no policy is set. */
    struct str policy;
    uint8_t families[2];
    unsigned family_count;
    /* The cluster IPs that the Service requests or already has. A headless Service has "None". */
    struct str ips[2];
    unsigned ip_count;
    bool selects; /* The Service has a selector. */
};

struct families_fault {
    const char *field, *why;
    char value[128]; /* The rejected value, formatted as Kubernetes prints it. */
};

void service_families_read(struct mp spec, struct service_families *out);
bool service_is_headless_now(const struct service_families *s);
const char *service_family_name(uint8_t family); /* Returns "IPv4" or "IPv6". */

/* Determines the IP families of a new or updated Service. `old` is the previous version, or NULL for a new Service.
 * `cluster` lists the cluster's families, with the default family first. Afterwards, each family either has an address
 * in `ips` or needs one allocated. Returns false and fills `fault` if the Service is rejected. Services of type
 * ExternalName have no families. */
bool service_families_settle(struct service_families *now, const struct service_families *old,
                             const uint8_t *cluster, unsigned cluster_count,
                             struct families_fault *fault);
