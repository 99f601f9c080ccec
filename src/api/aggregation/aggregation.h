/* Aggregated APIs at the edge: requests for them go to their servers, in the name of the client's user, and their
 * discovery and OpenAPI documents become a part of the master's own.
 *
 *   forward.c      passes a request on
 *   documents.c    asks the servers what they serve
 *   merged.c       answers that include this
 *   backend.h      connections to them
 *   api_calls.h    calls that controllers make */
#ifndef LOGSHIP_API_AGGREGATION_AGGREGATION_H
#define LOGSHIP_API_AGGREGATION_AGGREGATION_H

#include "api/routing/api_services.h"
#include "api/server/request.h"

/* Answers a request whose route is `aggregated`, and whose user may make it. */
void serve_aggregated(struct request *r);

/* The handlers of discovery/handlers.h, with what the servers say. */
void merged_groups(struct request *r);
void merged_openapi_v2(struct request *r);
void merged_openapi_v3(struct request *r);
void merged_openapi_v3_document(struct request *r);

/* Calls `then` when the copies of this document are new enough, or their servers have had five seconds; not if
 * the client has left. Servers are only asked while clients want to know. */
void aggregation_with_documents(struct request *r, enum service_document which,
                                void (*then)(struct request *r));

struct backends *aggregation_backends(struct api *a); /* made when they are first needed */

#endif
