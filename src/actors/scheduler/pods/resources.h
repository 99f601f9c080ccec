/* Represents resource amounts as rows of integers. CPU is in millicores, and everything else is in whole units.
 *
 * CPU, memory and ephemeral storage have fixed columns. Extended resources (example.com/gpu) and huge pages get the
 * next free column when they are first seen, up to RESOURCE_MAX columns. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_RESOURCES_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_RESOURCES_H

#include "proto/codec/mp.h"

enum { RESOURCE_CPU, RESOURCE_MEMORY, RESOURCE_EPHEMERAL, RESOURCE_FIXED, RESOURCE_MAX = 16 };

struct resource_row {
    int64_t amount[RESOURCE_MAX]; /* Amounts are never negative. */
};

/* A sum of rows. It is wide enough never to overflow, so subtracting a row always undoes its addition, however large
 * the amounts are. */
struct resource_sum {
    __int128 amount[RESOURCE_MAX];
};

struct resource_names {
    istr name[RESOURCE_MAX];
    unsigned count;
};
void resource_names_init(struct resource_names *names);
/* Adds the quantities of a map such as {"cpu": "100m"} to the row. Returns the name of the first resource for which no
 * column is left, as a slice of the map. If there is no such resource, the result's `p` is NULL. */
struct str resource_row_add(struct resource_names *names, struct mp quantities,
                            struct resource_row *row);
/* Computes a pod's effective requests. They are the sum over its containers and sidecars, or the peak while an init
 * container runs if that is higher. Pod-level requests in spec.resources take precedence, and the pod overhead is
 * added. Like resource_row_add, it returns the name of a resource for which no column is left. */
struct str resource_row_of_pod(struct resource_names *names, struct mp spec,
                               struct resource_row *row);
/* Returns a quantity in whole units, or 0 if it is invalid or negative. */
int64_t resource_count(struct mp quantity);

#endif
