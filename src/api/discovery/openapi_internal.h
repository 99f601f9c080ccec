/* Helpers shared by the handlers for OpenAPI v2 and v3. */
#pragma once

#include "api/discovery/openapi_cache.h"
#include "api/server/reply.h"

/* Responds with the document, or with 304 if the client already has it. Takes ownership of the reference to `text`.
 * `caching` holds the cache control header lines. */
void openapi_send(struct request *r, struct openapi_text *text, const char *type,
                  const char *caching);
/* The `caching` argument for documents that may change. */
extern const char openapi_revalidate[];

/* Returns true for GET and HEAD. For any other method, replies with 405 and returns false. */
bool openapi_check_method(struct request *r);
/* Returns whether the media range accepts JSON. */
bool openapi_is_json(const struct media *m);
