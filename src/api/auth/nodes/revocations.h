/* Keeps the revoked credentials of nodes (actors/objects/world/node_revocation.h) out of the API. */
#pragma once

#include "api/auth/credentials/account_token.h"

/* Calls `then`, now or later, unless the authenticated client is a node that has been revoked, which gets a 401.
 * `account` is the user of the client's signed token, or NULL. If `is_endless` is set, a later revocation of the node
 * aborts the request. */
void revocations_admit(struct request *r, const struct account_user *account, bool is_endless,
                       request_handler *then);
/* Aborts the requests that the batch revokes. Call it before they are sent any of its changes. */
void revocations_follow(struct api *a, const struct feed_batch *b);
