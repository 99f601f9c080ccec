/* Helpers for aggregated APIs, in which an APIService delegates an API group and version to another server behind a
 * Service. This module does no I/O. */
#pragma once

#include "proto/object/object.h"

/* The name in the client certificate that masters present to aggregated API servers, and the headers in which they pass
 * the user's identity. */
#define FRONT_PROXY_NAME  "front-proxy-client"
#define FRONT_PROXY_USER  "X-Remote-User"
#define FRONT_PROXY_UID   "X-Remote-Uid"
#define FRONT_PROXY_GROUP "X-Remote-Group"
#define FRONT_PROXY_EXTRA "X-Remote-Extra-"

/* Returns whether requests for the group and version in this APIService spec are proxied to another server. The masters
 * always serve built-in APIs themselves, because otherwise one APIService could lock everybody out. Only metrics.k8s.io
 * can be replaced. */
bool api_service_is_remote(struct mp spec);
/* Returns whether the APIService's server passed its last availability check. */
bool api_service_is_available(const struct object *service);

/* Converts an APIResourceList to the `resources` list of aggregated discovery (apidiscovery.k8s.io), and appends that
 * list as JSON. */
void api_service_put_resources(struct mp list, struct str group, struct str version,
                               struct buf *json);
/* Appends the same list from a server's APIGroupDiscoveryList. Returns false if that lacks the group and version. */
bool api_service_put_aggregated(struct mp groups, struct str group, struct str version,
                                struct buf *json);
/* Appends an HTTP header line for each part of a UserInfo. Returns false if a part cannot be sent in a header. */
bool api_service_put_user(struct mp user, struct buf *lines);
/* Returns whether every server would interpret the path as Logship does, which is the case unless it has a "." or ".."
 * segment. */
bool api_service_path_is_plain(struct str path);
