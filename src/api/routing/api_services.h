/* The aggregated APIs that this instance of the API passes on: the APIServices with a server of their own
 * (kube/aggregation/api_service.h), and what these servers have said of themselves.
 *
 * Belongs to the instance's thread, and follows the feed as definitions.h does. Every function that only reads takes
 * NULL for an empty table. */
#ifndef LOGSHIP_API_ROUTING_API_SERVICES_H
#define LOGSHIP_API_ROUTING_API_SERVICES_H

#include "proto/object/object.h"

struct feed_batch;
struct gate;

enum service_document {
    SERVICE_RESOURCES,
    SERVICE_OPENAPI_V2,
    SERVICE_OPENAPI_V3,
    SERVICE_DOCUMENTS
};

/* The last one that the server has given. api/aggregation/documents.c renews it. */
struct service_copy {
    struct buf
        content;       /* resources and OpenAPI 3: JSON; OpenAPI 2: msgpack. Empty: there is none */
    uint64_t stamp;    /* changes with the content */
    uint64_t asked_ms; /* 0: not since the APIService has changed */
    bool failed;       /* that time */
    bool asking;
};

struct api_service {
    unsigned refs;
    struct object *object;
    char *group, *version;
    int group_priority, version_priority;
    bool available;
    struct service_copy copies[SERVICE_DOCUMENTS];
};
struct api_service *api_service_ref(struct api_service *s);
void api_service_unref(struct api_service *s);

/* It shows nothing while the gate says that extensions wait. */
struct api_services *api_services_new(const struct gate *gate);
void api_services_free(struct api_services *t);
void api_services_clear(struct api_services *t);
void api_services_put(struct api_services *t, struct object *service);
void api_services_follow(struct api_services *t, const struct feed_batch *b);

/* Sorted by group and version. Borrowed. */
size_t api_services_count(const struct api_services *t);
struct api_service *api_services_at(const struct api_services *t, size_t i);
/* version.p == NULL: any of the group. NULL: there is none. */
struct api_service *api_services_find(const struct api_services *t, struct str group,
                                      struct str version);

#endif
