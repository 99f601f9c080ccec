/* Gives another person access to a cluster through its API, with the permissions of the session's user. */
#pragma once

#include "client/session.h"

/* Generates a key, and has the cluster sign it by creating and approving a CertificateSigningRequest. `groups` is
 * NULL-terminated or NULL. Appends the certificate and the key in PEM format. */
MUST_CHECK int new_user_certificate(struct session *s, const char *user, const char *const *groups,
                                    int64_t seconds, struct buf *certificate, struct buf *key,
                                    struct error *err);
/* Binds a ClusterRole to the user, in the namespace `ns` or, if that is NULL, in the whole cluster. Repeating the call
 * changes nothing. Appends the command that deletes the binding to `removal`. */
MUST_CHECK int new_user_bind(struct session *s, const char *user, const char *role, const char *ns,
                             struct buf *removal, struct error *err);
/* Returns E_NOTFOUND if the ClusterRole or the namespace, which may be NULL, does not exist. */
MUST_CHECK int new_user_check_role(struct session *s, const char *role, const char *ns,
                                   struct error *err);
