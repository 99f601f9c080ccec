/* Merges the exports that several clusters have for one namespace and name, by the conflict rules of KEP-1645. The
 * ports are the union of all exports, and for everything else the oldest export wins. Every cluster that knows the same
 * exports comes to the same result. */
#pragma once

#include "kube/multicluster/clusterset.h"
#include "proto/scalar/address.h"

struct import_source {
    struct str cluster;
    struct mp spec; /* The spec must have passed export_spec_copy. */
};

struct merged_import {
    struct import_source oldest;
    struct buf ports; /* The ports of the ServiceImport, as an encoded array. */
    /* The comma-separated reasons of the condition Conflict, and its message. Both are empty without a conflict. */
    struct buf reasons, message;
};
/* Sorts the sources from the oldest to the newest, and merges them into *out. There must be at least one. */
void merged_import_make(struct import_source *sources, size_t count, struct merged_import *out);
void merged_import_free(struct merged_import *m);
#define merged_import_auto __attribute__((cleanup(merged_import_free)))

/* Appends the ports for the imported copy of an EndpointSlice. A port of the import leads to the slice only if the
 * slice's own Service, whose export has `spec`, has a port with the same number and protocol. */
void merged_import_put_slice_ports(const struct merged_import *m, struct mp spec, struct mp slice,
                                   struct buf *out);

/* The address ranges in which the endpoints of another cluster must lie. */
enum { IMPORT_POD_RANGES_MAX = 16, IMPORT_RANGES_MAX = 32 };
struct import_ranges {
    struct ip_range at[IMPORT_RANGES_MAX];
    unsigned count;
};
/* Adds the valid ranges from a list of CIDRs. */
void import_ranges_add(struct import_ranges *ranges, struct mp list);
bool import_ranges_contain(const struct import_ranges *ranges, struct ip ip);
/* Returns whether two sets of ranges overlap, and if so stores the first such pair in `pair`. */
bool import_ranges_overlap(const struct import_ranges *a, const struct import_ranges *b,
                           struct ip_range pair[2]);
/* Appends those endpoints of another cluster's slice that lie in the ranges, as an array, and returns how many it has
 * left out. Loopback, link-local and multicast addresses are left out whatever the ranges are, so that no cluster can
 * direct connections to the client's own machine or to a metadata service. */
size_t import_ranges_put_endpoints(const struct import_ranges *ranges, struct mp slice,
                                   struct buf *out);
