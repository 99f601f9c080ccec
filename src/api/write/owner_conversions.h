/* A per-request cache of webhook conversions, for field managers that wrote a custom resource in other API versions.
 *
 * The code that tracks managedFields does no I/O, so it cannot wait for a webhook. It asks this cache for each document
 * that it needs in another version, and the cache records the first miss. The request then discards its result, has the
 * webhook convert that document, and starts again. */
#pragma once

#include "api/server/request.h"
#include "kube/apply/managed.h"

struct owner_conversions;

/* Creates a cache. `shown` is the object being written, in the client's version; the cache takes a reference to it. */
struct owner_conversions *owner_conversions_new(struct object *shown);
/* Frees the cache. `c` may be NULL. */
void owner_conversions_free(struct owner_conversions *c);
/* Returns the converter for a struct writer, or NULL if `c` is NULL. */
struct version_converter *owner_conversions_converter(struct owner_conversions *c);
/* Returns whether there was a cache miss, in which case the caller must discard its result. `c` may be NULL. */
bool owner_conversions_pending(const struct owner_conversions *c);
/* Has the webhook convert the missing document, and then calls `again` unless the client has disconnected. If the
 * webhook fails, all versions are assumed to have the same fields, so that the write succeeds and no field manager is
 * lost. */
void owner_conversions_fetch(struct owner_conversions *c, struct request *r,
                             void (*again)(struct request *r, struct object *shown));
