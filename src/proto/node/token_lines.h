/* A file of join tokens, as base/text_file.h reads it: one a line, without the spaces around it. Empty lines and those
 * that begin with '#' are skipped. */
#ifndef LOGSHIP_PROTO_NODE_TOKEN_LINES_H
#define LOGSHIP_PROTO_NODE_TOKEN_LINES_H

#include "base/str.h"

enum { NODE_TOKEN_MAX = 256 };

/* Takes the next token off the file's text; false: there is no more. */
bool token_lines_next(struct str *text, struct str *token);

#endif
