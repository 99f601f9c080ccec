/* Holds the token with which a node joins the masters. The token file is read again before each join, so the token can
 * be changed while nodes are running. */
#pragma once

#include "base/error.h"
#include "proto/node/token_lines.h"

#include <stdint.h>

struct node_token {
    /* The borrowed path of the token file, or NULL if the token was given directly and never changes. */
    const char *file;
    uint64_t read_ms; /* The time at which the file was last read. */
    bool missing;     /* The last read of the file did not yield a token. */
    char text[NODE_TOKEN_MAX + 1];
};
/* Initializes *t with the token `given`, or with the first token in `file` if `given` is NULL. Returns E_INVALID if
 * both are NULL, the file has no token or the token is too long, and otherwise any error from reading the file, such as
 * E_NOTFOUND. */
int node_token_open(struct node_token *t, const char *given, const char *file, struct error *err);
/* Returns the current token. While the file has no token, the last one that was read is returned. */
const char *node_token_current(struct node_token *t, uint64_t now_ms);
