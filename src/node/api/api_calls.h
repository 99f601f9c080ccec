/* Helpers for calls to the masters' API that treat every HTTP status but the expected one as an error. Like
 * node_api_call, they block.
 *
 * The error carries the masters' message. Its code is E_NOTFOUND for 404, E_DENIED for 401 and 403, E_CONFLICT for 409,
 * E_INVALID for 422, and E_IO otherwise. If `api` is NULL, the calls return E_UNSUPPORTED. */
#pragma once

#include "node/api/node_api.h"
#include "proto/codec/mp.h"

int api_get(struct node_api *api, const char *path, struct buf *answer, struct error *err);
/* Works like api_get, but shares the outcome with the node's other callers (api_cache.h). Unless `is_fresh` is set, it
 * may be that of an earlier call. */
int api_get_shared(struct node_api *api, const char *path, bool is_fresh, struct buf *answer,
                   struct error *err);
/* Sends a POST, PUT or DELETE request, or a PATCH with a merge patch. `body` is msgpack, or empty. */
int api_write(struct node_api *api, const char *method, const char *path, struct str body,
              struct buf *answer, struct error *err);
/* Returns 0 if the HTTP status is `wanted`. Otherwise it returns the error that corresponds to the response. */
int api_status(int status, int wanted, const struct buf *answer, struct error *err);

/* The parameters for requesting a service account token that is bound to a pod, and becomes invalid with that pod. */
struct api_token_request {
    struct str ns, pod, pod_uid;
    struct str account;  /* The name of the service account, or empty for "default". */
    struct str audience; /* The token's audience, or empty for the masters' API. */
    int64_t life_s;
};
/* Requests a service account token. On success, `answer` holds a TokenRequest whose status.token is set. */
int api_request_token(struct node_api *api, const struct api_token_request *token_request,
                      struct buf *answer, struct error *err);
