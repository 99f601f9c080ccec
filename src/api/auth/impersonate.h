/* User impersonation (kubectl --as, --as-group) through the headers Impersonate-User, Impersonate-Group,
 * Impersonate-Uid and Impersonate-Extra-KEY. The client needs the `impersonate` verb on each user, group and extra that
 * it names, or the verbs of Kubernetes' constrained impersonation. The request is then authorized with the impersonated
 * user's permissions and recorded under that user's name. */
#pragma once

#include "api/server/request.h"

/* Switches the request to the user that its impersonation headers name, if it has any. Returns false, after sending an
 * error response, if the headers are invalid or the client lacks permission. `verb` is as in access_of_request. */
bool impersonate(struct request *r, uint32_t verb);
/* Appends the groups of an impersonated user or a service account as msgpack strings, and returns their number. They
 * are the groups in the Impersonate-Group headers or, if there are none and `user` is a service account, its usual
 * groups, or system:nodes if r->impersonates_node is set. It also adds system:authenticated (system:unauthenticated for
 * system:anonymous), unless the headers already name that group or system:unauthenticated. */
uint32_t impersonate_put_groups(struct request *r, struct str user, struct buf *out);
/* Appends the UserInfo of the request's user, with the groups and extras from the impersonation headers. */
void impersonate_put_user(struct request *r, struct buf *out);
