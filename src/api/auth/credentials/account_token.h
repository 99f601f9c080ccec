/* Authentication by a token that the masters signed: of a service account, or of a node
 * (node_claims.h). The signature is checked on the edge thread; whether the account or the Node, and
 * what the token is bound to, still exist is a query to the core. */
#ifndef LOGSHIP_API_AUTH_CREDENTIALS_ACCOUNT_TOKEN_H
#define LOGSHIP_API_AUTH_CREDENTIALS_ACCOUNT_TOKEN_H

#include "api/server/request.h"

struct account_user {
    istr name;    /* "system:serviceaccount:ns:name", or "system:node:name" */
    bool is_node; /* then only the audiences follow */
    struct str uid, ns;
    struct str pod, pod_uid;   /* that the token is bound to; n == 0: none */
    struct str node, node_uid; /* that it is bound to, or of its pod; n == 0: none */
    struct str token, secret;  /* the id of a bound token; the Secret of another one */
    struct mp audiences;       /* those of the wanted ones that the token is for */
};
/* `user` is valid during the call. NULL: the user or the token is no longer valid, or the token
 * is for none of the wanted audiences. */
typedef void account_then_fn(struct request *r, const struct account_user *user);
/* False: this cluster did not sign the token, and `then` is not called; else it is called later.
 * `audiences` must live as long as the request; empty: our own API. */
bool account_identify(struct request *r, struct str token, struct mp audiences,
                      account_then_fn *then);

/* Did this cluster sign the token? It may have expired since. */
bool account_token_is_signed(const struct api *a, struct str token);

#endif
