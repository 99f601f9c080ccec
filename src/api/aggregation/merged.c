/* Serves discovery and OpenAPI requests after the documents of aggregated APIs have been refreshed. */
#include "api/aggregation/aggregation.h"

#include "api/discovery/handlers.h"

void merged_groups(struct request *r)
{
    if (accept_aggregated(http_header(r->x, "Accept")))
        aggregation_with_documents(r, SERVICE_RESOURCES, discovery_groups);
    else
        discovery_groups(r);
}

void merged_openapi_v2(struct request *r)
{
    aggregation_with_documents(r, SERVICE_OPENAPI_V2, openapi_v2);
}

void merged_openapi_v3(struct request *r)
{
    aggregation_with_documents(r, SERVICE_OPENAPI_V3, openapi_v3);
}

void merged_openapi_v3_document(struct request *r)
{
    aggregation_with_documents(r, SERVICE_OPENAPI_V3, openapi_v3_document);
}
