/* Creates, lists and revokes join tokens on behalf of an administrator. */
#pragma once

#include "client/session.h"

enum { NODE_TOKEN_S = 24 * 3600, MASTER_TOKEN_S = 15 * 60 };

/* Creates a token for a "node", "master" or "follower", and prints `indent`, followed by the complete command for the
 * other machine. `seconds` is the token's lifetime, or 0 if it never expires. */
MUST_CHECK int tokens_create(struct session *s, const char *role, uint64_t seconds,
                             const char *indent, struct error *err);
/* Appends the document that tokens_print shows as a table. */
MUST_CHECK int tokens_list(struct session *s, struct buf *packed, struct error *err);
void tokens_print(struct mp list);
MUST_CHECK int tokens_revoke(struct session *s, const char *id, struct error *err);

/* Sends a request that only masters with --manage-keys serve. Returns E_BUSY if the request is worth retrying. */
MUST_CHECK int managed_ask(struct session *s, const struct session_call *call,
                           struct session_answer *out, struct error *err);
/* Opens a session with the one master at "host:port", with the user and the proxy that `access` selects. */
MUST_CHECK int managed_open(const struct access_options *access, struct str api, const char *agent,
                            struct session **out, struct error *err);
