/* The table of custom resources that this API instance serves, compiled from CustomResourceDefinitions (CRDs).
 *
 * The table belongs to the instance's thread. It is updated from the feed, so another master may serve a new resource
 * slightly earlier. For that reason, api/dispatch.c looks up an unknown path again after a linearizable read before it
 * responds with 404. */
#pragma once

#include "kube/crd/definition.h"

struct definitions;
struct feed_batch;

/* Called when a custom resource is removed or its CRD's spec changes. Its watches must then end, so that their clients
 * reconnect and see the new schema, or learn that the resource no longer exists. */
typedef void definitions_changed_fn(void *arg, const struct kind *kind);
/* Creates an empty table. `changed` may be NULL. */
struct definitions *definitions_new(definitions_changed_fn *changed, void *arg);
void definitions_free(struct definitions *d);

void definitions_put(struct definitions *d, const struct object *crd);
void definitions_remove(struct definitions *d, struct str key);
/* Empties the table without calling `changed`. */
void definitions_clear(struct definitions *d);
/* Applies the batch's CRD changes to the table. The batch must have been delivered to the watches first. */
void definitions_follow(struct definitions *d, const struct feed_batch *b);

/* These two functions enumerate the served definitions, sorted by group and resource. The returned pointers are
 * borrowed; take a reference to keep one. */
size_t definitions_count(const struct definitions *d);
struct definition *definitions_at(const struct definitions *d, size_t i);
/* Returns the index of the group's first definition. If the group has none, it returns the index of the next definition
 * in sort order. */
size_t definitions_first_of_group(const struct definitions *d, struct str group);
/* Returns this version of a custom resource, or NULL if the resource does not exist or is not served in that version.
 * `d` may be NULL, which counts as an empty table. */
const struct definition_version *definitions_find(const struct definitions *d, struct str group,
                                                  struct str version, struct str resource);
/* Returns whether any custom resource is served in this group and version. If version.p is NULL, any version counts. */
bool definitions_have(const struct definitions *d, struct str group, struct str version);
