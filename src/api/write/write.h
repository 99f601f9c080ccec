/* The steps that all write verbs share: defaulting and validating the new object, and building the command that stores
 * it. */
#ifndef LOGSHIP_API_WRITE_WRITE_H
#define LOGSHIP_API_WRITE_WRITE_H

#include "api/server/body.h"
#include "api/server/core_access.h"
#include "proto/schema/causes.h"

/* Appends the document with this cluster's defaults applied. `old` is the stored document, or MP_END. */
void write_defaults(struct request *r, struct mp doc, struct mp old, struct buf *out);
/* Applies the adjustments of kube/defaults/adjust.h to a defaulted document in place. For example, values that the
 * cluster has filled in are preserved. `old` is the stored document. */
void write_adjust(struct request *r, struct buf *doc, struct mp old);
/* Collects the validation errors, with the field names of the route's API version. A CRD rule that fails on a value
 * that the update does not change only produces a warning. */
void write_find_errors(struct request *r, struct mp doc, struct mp old, struct causes *errors);
/* Adds a Warning header for each problem in a valid document, such as a field that is stored but has no effect. It also
 * adds the audit annotations of Pod Security admission. It does nothing for subresources other than
 * ephemeralcontainers. */
void write_warn(struct request *r, struct mp doc, struct mp old);
/* Validates the document and adds warnings. If it is invalid, this responds with 422 and returns false. */
bool write_validate(struct request *r, struct mp doc, struct mp old);

/* Returns the route's API version as a string that stays valid, for a command's `api_version`. */
const char *write_api_version(const struct request *r);
/* Creates a command for the named object of the route's kind, on behalf of the request's user. */
struct command *write_command(struct request *r, enum command_op op, struct str name,
                              const struct write_options *o);
/* Sends a create, update or status command like request_command, after converting it to the stored version if the kind
 * has a conversion webhook. `shown` is the old object in the client's version, and `stored` is the old object as it is
 * stored. Both are NULL for a new object, and `stored` is also NULL if there is no conversion webhook. */
void write_send(struct request *r, struct command *c, const struct object *shown,
                const struct object *stored,
                void (*then)(struct request *r, const struct result *result));

#endif
