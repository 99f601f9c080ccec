/* Users with their groups, as Kubernetes' UserInfo: {"username", "uid", "groups", "extra"} in
 * msgpack. */
#ifndef LOGSHIP_API_AUTH_USER_INFO_H
#define LOGSHIP_API_AUTH_USER_INFO_H

#include "api/auth/credentials/account_token.h"

#define USER_CREDENTIAL_ID "authentication.kubernetes.io/credential-id" /* a key of "extra" */

/* Appends the user that was authenticated as `name`: by the token of a service account or node (`account`),
 * by a token in the tokens file, or (token.n == 0) by the request's client certificate. */
void user_info_put(struct request *r, istr name, const struct account_user *account,
                   struct str token, struct buf *out);
/* Appends the list of the groups of the request's user, also of an impersonated one. */
void user_put_groups(struct request *r, struct buf *out);
/* Appends the request's user, also an impersonated one. Of a service account only what follows from
 * its name: the account is not looked up. */
void user_info_put_requester(struct request *r, struct buf *out);
/* The same for a request that writes or connects, with all that its credential says: the uid and the extras. */
void user_info_put_writer(struct request *r, struct buf *out);

#endif
