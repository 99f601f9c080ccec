/* Authenticates tokens that the masters signed for a service account or for a node (node_claims.h). The signature is
 * verified on the edge thread. A query to the core then checks that the account or Node, and any object that the token
 * is bound to, still exist. */
#pragma once

#include "api/server/request.h"

struct account_user {
    istr name; /* The user name, "system:serviceaccount:ns:name" or "system:node:name". */
    /* The user is a node. Of the remaining fields, only `node`, `node_epoch` and `audiences` are then set. */
    bool is_node;
    struct str uid, ns;
    /* The pod that the token is bound to. Both are empty if there is none. */
    struct str pod, pod_uid;
    /* The node that the token or its pod is bound to. Both are empty if there is none. */
    struct str node, node_uid;
    uint64_t node_epoch; /* The epoch in the token of a node or a pod. */
    /* `token` is the ID of a bound token, and `secret` names the Secret that stores a legacy token. */
    struct str token, secret;
    struct mp audiences; /* The requested audiences that the token is valid for. */
    /* For the ID token of an OpenID Connect provider, these are its issuer and the whole UserInfo. Of the other fields,
     * only `name` and `audiences` are then set. */
    struct str issuer;
    struct doc *info;
};
/* Receives the authenticated user, which is valid only during the call. `user` is NULL if the account or the token is
 * no longer valid, or if the token matches none of the requested audiences. */
typedef void account_then_fn(struct request *r, const struct account_user *user);
/* Starts authenticating the token, and calls `then` later. Returns false, without calling `then`, if this cluster did
 * not sign the token. `audiences` must live as long as the request; an empty list means this API server. */
bool account_identify(struct request *r, struct str token, struct mp audiences,
                      account_then_fn *then);

/* Returns whether this cluster signed the token, even if it has since expired. */
bool account_token_is_signed(const struct api *a, struct str token);
