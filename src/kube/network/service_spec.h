/* The fields of a Service's spec that nodes obey. A new one is a member here and a row in
 * service_spec.c: masters then send it, and nodes find it in view_service.spec. Pure. */
#ifndef LOGSHIP_KUBE_NETWORK_SERVICE_SPEC_H
#define LOGSHIP_KUBE_NETWORK_SERVICE_SPEC_H

#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

struct spec_ips {
    struct ip *at;
    unsigned count;
};
struct spec_ranges {
    struct ip_range *at;
    unsigned count;
};

struct service_spec {
    struct ip cluster_ips[2];
    bool is_external_name;
    char *external_name; /* not NULL if it is one */
    struct spec_ips external_ips;
    bool has_affinity;
    uint32_t affinity_s;                 /* of clients' addresses; 0: none */
    bool internal_local, external_local; /* traffic policies */
    uint16_t health_port;                /* healthCheckNodePort, or 0 */
    struct spec_ranges sources;          /* loadBalancerSourceRanges; none: all */
};

/* Appends a map with these fields of `spec`, unless they have their usual values. */
void service_spec_write(struct mp spec, struct buf *out);
/* Reads such a map into a spec that is empty. */
void service_spec_read(struct mp fields, struct service_spec *out);
void service_spec_free(struct service_spec *spec); /* it is empty then */

#endif
