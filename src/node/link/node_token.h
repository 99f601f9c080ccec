/* The token with which a node joins. It is read from its file anew before nodes join, so it can be changed
 * while they run. */
#ifndef LOGSHIP_NODE_LINK_NODE_TOKEN_H
#define LOGSHIP_NODE_LINK_NODE_TOKEN_H

#include "base/error.h"
#include "proto/node/token_lines.h"

#include <stdbool.h>
#include <stdint.h>

struct node_token {
    const char *file; /* borrowed; NULL: the token was given itself, and stays */
    uint64_t read_ms; /* when the file was read last */
    bool missing;     /* it had no token then */
    char text[NODE_TOKEN_MAX + 1];
};
/* given: the token itself, or NULL: the first one of the file counts. E_INVALID, E_NOTFOUND ... */
int node_token_open(struct node_token *t, const char *given, const char *file, struct error *err);
/* The token now. While the file has none, the last one still counts. */
const char *node_token_now(struct node_token *t, uint64_t now_ms);

#endif
