/* What tells the IPAddresses and the ServiceCIDR that the masters keep from those of users. Pure. */
#ifndef LOGSHIP_PROTO_OBJECT_IP_ADDRESS_H
#define LOGSHIP_PROTO_OBJECT_IP_ADDRESS_H

#include "proto/codec/mp.h"
#include "proto/schema/address_kinds.h"

#define DEFAULT_SERVICE_CIDR  "kubernetes"
#define IP_ADDRESS_FAMILY     "ipaddress.kubernetes.io/ip-family"
#define IP_ADDRESS_MANAGED_BY "ipaddress.kubernetes.io/managed-by"
#define IP_ADDRESS_ALLOCATOR  "ipallocator.k8s.io"
#define IP_ADDRESS_USER       "system:apiserver"

/* A managed IPAddress only reflects a Service's cluster IP. Any other one reserves its address. */
static inline bool ip_address_is_managed(struct mp body)
{
    return mp_is(mp_get(mp_path(body, "metadata.labels"), IP_ADDRESS_MANAGED_BY),
                 IP_ADDRESS_ALLOCATOR);
}

/* Such a change repeats what the change of a Service has said already. */
static inline bool ip_address_is_bookkeeping(const struct kind *kind, struct str user)
{
    return kind == kind_ipaddress && str_is(user, IP_ADDRESS_USER);
}

#endif
