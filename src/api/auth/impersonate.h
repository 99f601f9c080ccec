/* User impersonation (kubectl --as, --as-group) through the headers Impersonate-User, Impersonate-Group,
 * Impersonate-Uid and Impersonate-Extra-KEY. The client needs the `impersonate` verb on each user, group and extra that
 * it names. The request is then authorized with the impersonated user's permissions and recorded under that user's
 * name. */
#ifndef LOGSHIP_API_AUTH_IMPERSONATE_H
#define LOGSHIP_API_AUTH_IMPERSONATE_H

#include "api/server/request.h"

/* Switches the request to the user that its impersonation headers name, if it has any. Returns false, after sending an
 * error response, if the headers are invalid or the client lacks permission. */
bool impersonate(struct request *r);
/* Appends the user's groups as msgpack strings and returns their number. The groups are those named in the headers. If
 * the headers name none, a service account gets its usual groups. */
uint32_t impersonate_put_groups(struct request *r, struct str user, struct buf *out);
/* Appends the UserInfo of the request's user, with the groups and extras from the impersonation headers. */
void impersonate_put_user(struct request *r, struct buf *out);

#endif
