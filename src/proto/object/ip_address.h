/* Distinguishes the IPAddresses and the ServiceCIDR that the masters maintain from those that users create. These
 * functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

#define DEFAULT_SERVICE_CIDR  "kubernetes"
#define IP_ADDRESS_FAMILY     "ipaddress.kubernetes.io/ip-family"
#define IP_ADDRESS_MANAGED_BY "ipaddress.kubernetes.io/managed-by"
#define IP_ADDRESS_ALLOCATOR  "ipallocator.k8s.io"
#define IP_ADDRESS_USER       "system:apiserver"

/* Returns whether the masters manage this IPAddress. A managed one merely mirrors a Service's cluster IP, whereas any
 * other one reserves its address. */
static inline bool ip_address_is_managed(struct mp body)
{
    return mp_is(mp_get(mp_path(body, "metadata.labels"), IP_ADDRESS_MANAGED_BY),
                 IP_ADDRESS_ALLOCATOR);
}

/* Returns whether a change is the masters' own update of an IPAddress. Such a change only repeats information from the
 * change to a Service. */
static inline bool ip_address_is_bookkeeping(const struct kind *kind, struct str user)
{
    return kind == kind_ipaddress && str_is(user, IP_ADDRESS_USER);
}
