/* Discovery documents: the groups, versions and resources that are served, from the table of
 * built-in kinds, the definitions of custom ones, and the aggregated APIs. */
#ifndef LOGSHIP_API_DISCOVERY_DISCOVERY_H
#define LOGSHIP_API_DISCOVERY_DISCOVERY_H

#include "api/routing/api_services.h"
#include "api/routing/definitions.h"
#include "base/buf.h"

struct api;

struct discovery_group {
    const char *name;
    int priority;          /* among the groups */
    const char **versions; /* by preference */
    int *priorities;       /* of these */
    unsigned count;
};

/* Everything that is served now. Refers to the definitions. */
struct discovery {
    const struct kind_version **all; /* by group and version */
    size_t count;
    struct discovery_group *groups; /* by priority */
    size_t group_count;
    const struct api_services *services;
    bool has_legacy_behavior;
};
void discovery_gather(const struct api *a, struct discovery *out);
/* Gathers only what one group serves. */
void discovery_gather_group(const struct api *a, struct str group, struct discovery *out);
void discovery_free(struct discovery *d);
/* NULL: there is none. */
const struct discovery_group *discovery_find_group(const struct discovery *d, struct str name);

/* Returns the part of `all` that has this group and version, and its length in *count. */
const struct kind_version *const *discovery_find_kinds(const struct discovery *d, struct str group,
                                                       struct str version, size_t *count);

/* Appends the APIResourceList of one group and version. */
void discovery_put_resources(const struct discovery *d, struct str group, struct str version,
                             struct buf *json);
/* Appends the APIGroupDiscoveryList of the core group, or of all others. `version`: "v2" or
 * "v2beta1". */
void discovery_put_aggregated(const struct discovery *d, const char *version, bool core,
                              struct buf *json);

#endif
