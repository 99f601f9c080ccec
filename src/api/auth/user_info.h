/* Encodes users and their groups as a Kubernetes UserInfo, which is the msgpack map {"username", "uid", "groups",
 * "extra"}. */
#pragma once

#include "api/auth/credentials/account_token.h"
#include "api/auth/credentials/auth.h"

/* Appends the UserInfo of the user that was authenticated as `name`. The credential is a signed token if `account` is
 * set, a token from the tokens file if `token` is not empty, and otherwise the request's client certificate. */
void user_info_put(struct request *r, istr name, const struct account_user *account,
                   struct str token, struct buf *out);
/* Appends an array of the groups of the request's effective user, which may be an impersonated one. */
void user_put_groups(struct request *r, struct buf *out);
/* Appends the UserInfo of the request's effective user, which may be an impersonated one. For a service account, it
 * includes only what can be derived from the name, because the account is not looked up. */
void user_info_put_requester(struct request *r, struct buf *out);
/* Appends the UserInfo for a write, connect or aggregated request. Unlike user_info_put_requester, it includes the UID
 * and the extras that the credential provides. */
void user_info_put_writer(struct request *r, struct buf *out);
