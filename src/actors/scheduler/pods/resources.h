/* Represents resource amounts as rows of integers. CPU is in millicores, and everything else is in whole units.
 *
 * CPU, memory and ephemeral storage have fixed columns. All other resources are listed separately
 * (extended.h). */
#pragma once

#include "actors/scheduler/pods/extended.h"
#include "proto/codec/mp.h"

enum { RESOURCE_CPU, RESOURCE_MEMORY, RESOURCE_EPHEMERAL, RESOURCE_FIXED };
extern const char *const resource_fixed_names[RESOURCE_FIXED];

struct resource_row {
    int64_t amount[RESOURCE_FIXED]; /* Amounts are never negative. */
};

/* A sum of rows. It is wide enough never to overflow, so subtracting a row always undoes its addition, however large
 * the amounts are. */
struct resource_sum {
    __int128 amount[RESOURCE_FIXED];
};

/* Reads a node's map of quantities, such as {"cpu": "8"}. The caller frees `extended`. */
struct resource_row resource_row_of_node(struct mp quantities, struct extended *extended);
/* Computes a pod's effective requests. They are the sum over its containers and sidecars, or the peak while an init
 * container runs if that is higher. Pod-level requests in spec.resources take precedence, and the pod overhead is
 * added. The caller frees `extended`, or passes NULL to skip those resources. */
struct resource_row resource_row_of_pod(struct mp spec, struct extended *extended);
/* Returns a quantity in whole units, or 0 if it is invalid or negative. */
int64_t resource_count(struct mp quantity);
