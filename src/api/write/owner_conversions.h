/* Conversions by a webhook, for the owners of fields in other versions of a custom resource.
 *
 * The code that tracks owners is pure and cannot wait for a webhook. It asks this cache for each
 * document that it needs in another version. The cache notes the first one that it lacks. The
 * request then discards the result, has that document converted, and starts again. */
#ifndef LOGSHIP_API_WRITE_OWNER_CONVERSIONS_H
#define LOGSHIP_API_WRITE_OWNER_CONVERSIONS_H

#include "api/server/request.h"
#include "kube/apply/managed.h"

struct owner_conversions;

/* `shown` is the object that is written, in the client's version. Takes a reference to it. */
struct owner_conversions *owner_conversions_new(struct object *shown);
void owner_conversions_free(struct owner_conversions *c); /* c may be NULL */
/* Returns the converter for a struct writer, or NULL if c is NULL. */
struct version_converter *owner_conversions_converter(struct owner_conversions *c);
/* Whether a document was missing, so that the result must be discarded. c may be NULL. */
bool owner_conversions_wait(const struct owner_conversions *c);
/* Has the missing document converted, and calls `again` unless the client has left. If the webhook
 * fails, the versions are taken to have the same fields, so that the write succeeds and no manager
 * is lost. */
void owner_conversions_fetch(struct owner_conversions *c, struct request *r,
                             void (*again)(struct request *r, struct object *shown));

#endif
