/* The steps that all write verbs share: defaulting and validating the new object, and building the command that stores
 * it. */
#pragma once

#include "api/server/body.h"
#include "api/server/core_access.h"
#include "api/write/pipeline.h"

/* Returns the pipeline for the request's route and this cluster's settings. */
struct pipeline write_pipeline(struct request *r);
/* Adds a Warning header for each of the pipeline's `warnings`, and for each part of a custom resource's CRD that has no
 * effect. */
void write_warn_pipeline(struct request *r, const struct causes *warnings);
/* Adds a Warning header for each problem in a valid document, such as a field that is stored but has no effect. It also
 * adds the audit annotations of Pod Security admission. It does nothing for subresources other than
 * ephemeralcontainers. */
void write_warn(struct request *r, struct mp doc, struct mp old);
/* Warns if the document repeats an owner reference. Kubernetes has another wording for a document that `is_derived`
 * from the client's, by a patch or by admission. */
void write_warn_repeated_owners(struct request *r, struct mp doc, bool is_derived);
/* Reports the pipeline's verdict on an update, and frees the two lists. If there are errors, this responds with 422 and
 * returns false. */
bool write_report(struct request *r, struct mp doc, struct mp old, struct causes *errors,
                  struct causes *warnings);

/* Returns the route's API version as a string that stays valid, for a command's `api_version`. */
const char *write_api_version(const struct request *r);
/* Creates a command for the named object of the route's kind, on behalf of the request's user. */
struct command *write_command(struct request *r, enum command_op op, struct str name,
                              const struct write_options *o);
/* Applies conversion_note_storage to the body of a custom resource that has no conversion webhook. Any other body is
 * returned as it is. */
struct doc *write_note_storage(struct request *r, struct doc *body);
/* Sends a create, update or status command like request_command, after converting it to the stored version if the kind
 * has a conversion webhook. `shown` is the old object in the client's version, and `stored` is the old object as it is
 * stored. Both are NULL for a new object, and `stored` is also NULL if there is no conversion webhook. */
void write_send(struct request *r, struct command *c, const struct object *shown,
                const struct object *stored,
                void (*then)(struct request *r, const struct result *result));
