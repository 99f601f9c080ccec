/* The custom kinds that this instance of the API serves, compiled from CustomResourceDefinitions.
 *
 * Belongs to the instance's thread. The table follows the feed, so another master may serve a new
 * kind a moment earlier; a path that is unknown here is therefore looked up again after a
 * linearizable read (dispatch.c) before it is answered with 404. */
#ifndef LOGSHIP_API_ROUTING_DEFINITIONS_H
#define LOGSHIP_API_ROUTING_DEFINITIONS_H

#include "kube/crd/definition.h"

struct definitions;
struct feed_batch;

/* Called when a kind is no longer served as before. Its watches have to end then, so that their
 * clients reconnect and see the kind as it is now, or that it is gone. */
typedef void definitions_changed_fn(void *arg, const struct kind *kind);
struct definitions *definitions_new(definitions_changed_fn *changed, void *arg); /* may be NULL */
void definitions_free(struct definitions *d);

void definitions_put(struct definitions *d, const struct object *crd);
void definitions_remove(struct definitions *d, struct str key);
void definitions_clear(struct definitions *d); /* without calls of `changed` */
/* Puts and removes what the batch says, which watches must have seen before. */
void definitions_follow(struct definitions *d, const struct feed_batch *b);

/* The served ones, sorted by group and resource. Borrowed: take a reference to keep one. */
size_t definitions_count(const struct definitions *d);
struct definition *definitions_at(const struct definitions *d, size_t i);
/* The index of the group's first definition; if it has none, of whatever comes after it. */
size_t definitions_first_of_group(const struct definitions *d, struct str group);
/* `d` may be NULL for an empty table. NULL: there is no such kind, or not in this version. */
const struct definition_version *definitions_find(const struct definitions *d, struct str group,
                                                  struct str version, struct str resource);
/* Is anything served in this group? version.p == NULL: in any version. */
bool definitions_have(const struct definitions *d, struct str group, struct str version);

#endif
