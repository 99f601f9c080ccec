/* Serves aggregated APIs on the edge threads. Requests are proxied to the aggregated API servers on behalf of the
 * client's user, and those servers' discovery and OpenAPI documents are merged into the master's own.
 *
 *   forward.c      proxies a request
 *   documents.c    fetches the servers' discovery and OpenAPI documents
 *   merged.c       serves the responses that include those documents
 *   backend.h      manages the connections to the servers
 *   api_calls.h    makes calls on behalf of controllers */
#pragma once

#include "api/routing/api_services.h"
#include "api/server/request.h"

/* Proxies a request to its aggregated API server. The route must have `aggregated` set, and the request must already be
 * authorized. */
void serve_aggregated(struct request *r);

/* These functions wrap the handlers in discovery/handlers.h, and first refresh the documents of the aggregated API
 * servers. */
void merged_groups(struct request *r);
void merged_openapi_v2(struct request *r);
void merged_openapi_v3(struct request *r);
void merged_openapi_v3_document(struct request *r);

/* Calls `then` once the cached copies of this document are recent enough, or after their servers have had five seconds
 * to respond. A request that has to wait gives up its flow control seat. `then` is not called if the client has
 * disconnected. The servers are queried only when a client needs the document. */
void aggregation_with_documents(struct request *r, enum service_document which,
                                void (*then)(struct request *r));

/* Returns the instance's connection pool, creating it on first use. */
struct backends *aggregation_backends(struct api *a);
