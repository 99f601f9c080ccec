/* The handlers for discovery (groups, versions and resources) and for OpenAPI documents.
 *
 * Each handler sends the response, either immediately or later. */
#pragma once

struct request;

void discovery_core(struct request *r);   /* Serves /api. */
void discovery_groups(struct request *r); /* Serves /apis. */
void discovery_group(struct request *r);  /* Serves one group, such as /apis/apps. */
/* Serves one version, such as /api/v1 or /apis/apps/v1. */
void discovery_version(struct request *r);
void openapi_v2(struct request *r);
void openapi_v3(struct request *r);          /* Serves the index of OpenAPI v3 documents. */
void openapi_v3_document(struct request *r); /* Serves the document of one group and version. */
void serve_root(struct request *r);          /* Serves /, which lists the available paths. */
