/* Calls of the masters' API for which only one answer is good. Blocking, as node_api_call is.
 *
 * Any other answer is an error with the masters' message: E_NOTFOUND for 404, E_DENIED for 401 and 403,
 * E_CONFLICT for 409, E_INVALID for 422, else E_IO. api NULL: E_UNSUPPORTED. */
#ifndef LOGSHIP_NODE_API_API_CALLS_H
#define LOGSHIP_NODE_API_API_CALLS_H

#include "node/api/node_api.h"
#include "proto/codec/mp.h"

int api_get(struct node_api *api, const char *path, struct buf *answer, struct error *err);
/* POST, PUT, DELETE, or PATCH with a merge patch. `body` is msgpack, or empty. */
int api_write(struct node_api *api, const char *method, const char *path, struct str body,
              struct buf *answer, struct error *err);
/* The error for an answer that is not `wanted`. */
int api_status(int status, int wanted, const struct buf *answer, struct error *err);

/* A token of a pod's service account, which ends with the pod. */
struct api_token_request {
    struct str ns, pod, pod_uid;
    struct str account;  /* empty: "default" */
    struct str audience; /* empty: the masters */
    int64_t life_s;
};
/* The answer is a TokenRequest that has a status.token. */
int api_request_token(struct node_api *api, const struct api_token_request *token_request,
                      struct buf *answer, struct error *err);

#endif
