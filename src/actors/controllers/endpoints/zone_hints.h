/* Decides which zone each ready endpoint serves if its Service has the topology mode Auto.
 *
 * Each zone gets a share of the endpoints that matches its share of the cluster's CPUs. An endpoint serves its own zone
 * unless it is lent to one that has too few. The Service gets no hints if some endpoint would receive over 20 % more
 * traffic than the average. The counts are kept up to date, so a change does not cost a pass over the endpoints. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/list.h"
#include "base/map.h"

/* The allocatable CPUs of the ready nodes, by zone. */
struct zone_cpus {
    struct map by_zone;
    double total;
    bool is_current;    /* The owner clears this after a change for which zone_cpus_differ holds. */
    bool is_incomplete; /* A node has no zone or no CPUs. */
};
void zone_cpus_free(struct zone_cpus *c);
/* Returns whether two versions of a node count differently. Either may be NULL. */
bool zone_cpus_differ(const struct object *before, const struct object *after);
/* Reads the nodes again if the numbers are not current. */
void zone_cpus_update(struct zone_cpus *c, struct world *w);
/* Returns the zone of a node, or an empty string if the node is NULL or has none. */
struct str endpoint_zone(const struct object *node);

/* The hint of one endpoint. A zeroed one is not counted. */
struct zone_hint {
    struct list link;
    struct hint_zone *home, *serves;
};

/* The hints of one Service. */
struct zone_hints {
    struct map zones; /* Maps a name to its struct hint_zone. */
    struct list lent; /* The endpoints that serve another zone than their own. */
    int64_t count;
};
void zone_hints_init(struct zone_hints *h);
/* All endpoints must have been removed. */
void zone_hints_free(struct zone_hints *h);
/* Counts an endpoint in `zone`, which may be empty, and returns the zone that it serves. */
struct str zone_hints_put(struct zone_hints *h, struct zone_hint *e, struct str zone);
void zone_hints_remove(struct zone_hints *h, struct zone_hint *e);
/* Lends and recalls endpoints as needed, calls `moved` for each of them, and returns NULL. If the Service must not have
 * hints, it returns the reason instead. */
const char *zone_hints_balance(struct zone_hints *h, const struct zone_cpus *cpus,
                               void (*moved)(struct zone_hint *e));
