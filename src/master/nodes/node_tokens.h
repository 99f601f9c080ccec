/* The tokens with which nodes join: a text file as proto/node/token_lines.h reads it.
 * It is read again when its time or size changes, so tokens are added and withdrawn by editing it.
 * One thread. */
#ifndef LOGSHIP_MASTER_NODES_NODE_TOKENS_H
#define LOGSHIP_MASTER_NODES_NODE_TOKENS_H

#include "base/error.h"
#include "base/str.h"

struct node_tokens;

int node_tokens_open(struct node_tokens **out, const char *file, struct error *err);
/* Compares in constant time. If the file is missing or cannot be read, no token is allowed. */
bool node_tokens_allow(struct node_tokens *t, struct str token);
void node_tokens_close(struct node_tokens *t);

#endif
