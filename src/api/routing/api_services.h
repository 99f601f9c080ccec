/* The table of aggregated APIs that this API instance proxies. It holds the APIServices that have an extension server
 * (kube/aggregation/api_service.h), and the discovery and OpenAPI documents of those servers.
 *
 * The table belongs to the instance's thread and is updated from the feed, like the one in definitions.h. The read-only
 * functions accept NULL as an empty table. */
#pragma once

#include "proto/object/object.h"

struct feed_batch;
struct gate;

enum service_document {
    SERVICE_RESOURCES,
    SERVICE_OPENAPI_V2,
    SERVICE_OPENAPI_V3,
    SERVICE_DOCUMENTS
};

/* The latest copy of one document from an extension server. api/aggregation/documents.c refreshes it. */
struct service_copy {
    /* The document, as msgpack for OpenAPI v2 and as JSON otherwise. It is empty if there is none. */
    struct buf content;
    uint64_t stamp; /* A hash of `content`. */
    /* The time of the last request for the document, or 0 if there was none since the APIService changed. */
    uint64_t asked_ms;
    bool failed; /* The last request for the document failed. */
    bool asking;
};

/* The reasons of an Available condition that is false. The last one stands for all others. */
enum { OUTAGE_REASONS = 6 };
extern const char *const api_service_outage_reasons[OUTAGE_REASONS];

struct api_service {
    unsigned refs;
    struct object *object;
    char *group, *version;
    int group_priority, version_priority;
    bool available;
    uint64_t outages[OUTAGE_REASONS]; /* How often the service has become unavailable, by reason. */
    struct service_copy copies[SERVICE_DOCUMENTS];
};
struct api_service *api_service_ref(struct api_service *s);
void api_service_unref(struct api_service *s);

/* Creates a table. It appears empty until all masters have FEATURE_EXTENSIONS, according to `gate`. */
struct api_services *api_services_new(const struct gate *gate);
void api_services_free(struct api_services *t);
void api_services_clear(struct api_services *t);
void api_services_put(struct api_services *t, struct object *service);
void api_services_follow(struct api_services *t, const struct feed_batch *b);

/* These two functions enumerate the services, sorted by group and version. The returned pointers are borrowed. */
size_t api_services_count(const struct api_services *t);
struct api_service *api_services_at(const struct api_services *t, size_t i);
/* Returns the service for this group and version, or NULL. If version.p is NULL, any version of the group matches. */
struct api_service *api_services_find(const struct api_services *t, struct str group,
                                      struct str version);
