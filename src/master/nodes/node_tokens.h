/* Checks the tokens with which nodes join against a text file in the format of proto/node/token_lines.h. The file is
 * reread when its modification time or size changes, so tokens can be added and revoked by editing it. An instance must
 * be used by only one thread. */
#pragma once

#include "base/error.h"
#include "base/str.h"

struct node_tokens;

int node_tokens_open(struct node_tokens **out, const char *file, struct error *err);
/* Returns whether the token is in the file, comparing in constant time. If the file is missing or unreadable, no token
 * is allowed. */
bool node_tokens_allow(struct node_tokens *t, struct str token);
void node_tokens_close(struct node_tokens *t);
/* Returns an error that names --join-tokens if the file cannot be read. Returns 0 if `file` is NULL. */
MUST_CHECK int node_tokens_check(const char *file, struct error *err);
