/* Aggregated APIs: groups and versions that an APIService leaves to another server, behind a Service. Pure. */
#ifndef LOGSHIP_KUBE_AGGREGATION_API_SERVICE_H
#define LOGSHIP_KUBE_AGGREGATION_API_SERVICE_H

#include "proto/object/object.h"

/* The masters name themselves so in their certificate for such servers, and name the user in these headers. */
#define FRONT_PROXY_NAME  "front-proxy-client"
#define FRONT_PROXY_USER  "X-Remote-User"
#define FRONT_PROXY_UID   "X-Remote-Uid"
#define FRONT_PROXY_GROUP "X-Remote-Group"
#define FRONT_PROXY_EXTRA "X-Remote-Extra-"

/* Does the APIService with this spec get the requests for its group and version? Built-in ones stay with the
 * masters, else one object could lock everybody out; only metrics.k8s.io can be replaced. */
bool api_service_is_remote(struct mp spec);
/* Its server has passed the last check. */
bool api_service_is_available(const struct object *service);

/* Appends the resources of an APIResourceList as the list `resources` of aggregated discovery
 * (apidiscovery.k8s.io), in JSON. */
void api_service_put_resources(struct mp list, struct str group, struct str version,
                               struct buf *json);
/* Appends a header line for each part of a UserInfo. False: one of them cannot stand in a header. */
bool api_service_put_user(struct mp user, struct buf *lines);
/* Would every server read this path as we do? Not if it has segments like "..". */
bool api_service_path_is_plain(struct str path);

#endif
