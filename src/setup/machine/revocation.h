/* Revokes the credentials of a node (actors/objects/world/node_revocation.h), and says what that leaves to do. The
 * functions block. */
#pragma once

#include "client/session.h"

/* Makes all present credentials of the node invalid. The session must be a cluster administrator's or the node's. */
MUST_CHECK int revocation_request(struct session *s, const char *node, struct error *err);
/* Revokes the node and deletes its Node. Unless `force` is set, it refuses a name that the cluster does not know. */
MUST_CHECK int revocation_run(struct session *s, const char *node, bool force, struct error *err);
