/* Join tokens, as an administrator makes, lists and revokes them. These print their results. */
#ifndef LOGSHIP_CLI_MACHINE_TOKENS_H
#define LOGSHIP_CLI_MACHINE_TOKENS_H

#include "cli/access/session.h"

enum { NODE_TOKEN_S = 24 * 3600, MASTER_TOKEN_S = 15 * 60 };

/* The whole command for the other machine, behind `indent`. seconds 0: for ever. */
int tokens_create(struct session *s, bool master, uint64_t seconds, const char *indent,
                  struct error *err);
int tokens_list(struct session *s, struct error *err);
int tokens_revoke(struct session *s, const char *id_or_token, struct error *err);

/* A call that only masters with --manage-keys answer. E_BUSY: it is worth repeating. */
int managed_ask(struct session *s, const struct session_call *call, struct session_answer *out,
                struct error *err);

#endif
