/* Parses a file of join tokens that has been read with base/text_file.h. Each line holds one token, and surrounding
 * whitespace is ignored. Empty lines and lines that start with '#' are skipped. */
#pragma once

#include "base/str.h"

enum { NODE_TOKEN_MAX = 256 };

/* Removes the next token from the front of the file's text. Returns false if no token is left. */
bool token_lines_next(struct str *text, struct str *token);
