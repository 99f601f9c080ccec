/* Shared by the handlers of OpenAPI documents. */
#ifndef LOGSHIP_API_DISCOVERY_OPENAPI_INTERNAL_H
#define LOGSHIP_API_DISCOVERY_OPENAPI_INTERNAL_H

#include "api/discovery/openapi_cache.h"
#include "api/server/reply.h"

/* Answers with the document, or 304 when the client has it already. Takes over the reference.
 * `caching`: header lines about caching. */
void openapi_send(struct request *r, struct openapi_text *text, const char *type,
                  const char *caching);
extern const char openapi_revalidate[]; /* `caching` for documents that may change */

bool openapi_check_method(struct request *r); /* GET or HEAD; else false, answered with 405 */
/* Does the media range accept JSON? */
bool openapi_is_json(const struct media *m);

#endif
