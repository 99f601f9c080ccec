/* Authorizes requests that read history. `get` on the request's path gives access to the history of the whole cluster.
 * Otherwise, `get` on namespaces/past gives access to the history of the one namespace that the request names. */
#pragma once

#include "api/server/request.h"

/* Calls `then` if the client may read history, and rejects the request otherwise. `ns` is the namespace that the
 * request is about, or empty. If the client has access only to that namespace, r->confined is set before `then`
 * runs. */
void history_authorize(struct request *r, struct str ns, request_handler *then);
/* Returns the namespace that the parameters of a history query name, or an empty string. */
struct str history_query_namespace(struct request *r);
