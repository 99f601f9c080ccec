/* The fields of a Service's spec that nodes apply. To add a field, add a member here and a row in service_spec.c.
 * Masters then send the field, and nodes find it in view_service.spec. These functions do no I/O. */
#pragma once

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
    char *external_name; /* This is never NULL if is_external_name is set. */
    struct spec_ips external_ips;
    bool has_affinity;
    /* The timeout of the ClientIP session affinity in seconds, or 0 if there is no affinity. */
    uint32_t affinity_s;
    /* Whether internalTrafficPolicy and externalTrafficPolicy are Local. */
    bool internal_local, external_local;
    uint16_t health_port; /* The healthCheckNodePort, or 0 if there is none. */
    /* The loadBalancerSourceRanges. An empty list allows all sources. */
    struct spec_ranges sources;
};

/* Appends a map with the fields of `spec` that nodes apply. Fields that have their most common value are omitted. */
void service_spec_write(struct mp spec, struct buf *out);
/* Reads a map from service_spec_write into `out`, which must be empty. */
void service_spec_read(struct mp fields, struct service_spec *out);
/* Frees the members of `spec` and leaves it empty. */
void service_spec_free(struct service_spec *spec);
