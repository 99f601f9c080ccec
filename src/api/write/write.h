/* What the writing verbs share: validation of the new object, and the command that stores it. */
#ifndef LOGSHIP_API_WRITE_WRITE_H
#define LOGSHIP_API_WRITE_WRITE_H

#include "api/server/body.h"
#include "api/server/core_access.h"
#include "proto/schema/causes.h"

/* Appends the document with the defaults that this cluster gives. `old` is the stored document, or MP_END. */
void write_defaults(struct request *r, struct mp doc, struct mp old, struct buf *out);
/* Adjusts a document with its defaults to what the write means (kube/defaults/adjust.h): values
 * that the cluster has filled in stay, for example. `old` is the stored document. */
void write_adjust(struct request *r, struct buf *doc, struct mp old);
/* Collects what is invalid, in the fields of the route's version. Warns of what an update leaves as
 * it was. */
void write_find_errors(struct request *r, struct mp doc, struct mp old, struct causes *errors);
/* Adds a Warning header for each part of a valid document that is stored without effect. */
void write_warn(struct request *r, struct mp doc, struct mp old);
/* Finds errors and warns. False: answered with 422. */
bool write_validate(struct request *r, struct mp doc, struct mp old);

/* For a command's api_version. */
const char *write_api_version(const struct request *r);
/* A command for the route's object, on behalf of the request's user. */
struct command *write_command(struct request *r, enum command_op op, struct str name,
                              const struct write_options *o);
/* As request_command, for a creation, an update or a status. `shown` and `stored`: the object before, in the client's
 * version and as it is stored; NULL for a new one, and `stored` also if no webhook converts it. */
void write_send(struct request *r, struct command *c, const struct object *shown,
                const struct object *stored,
                void (*then)(struct request *r, const struct result *result));

#endif
