/* Splits a CEL expression into tokens: names, numbers, strings and punctuation. String and bytes literals are decoded
 * in literal.c. */
#pragma once

#include "base/arena.h"
#include "base/str.h"

enum cel_token_kind {
    CEL_TOKEN_END,
    CEL_TOKEN_NAME,
    CEL_TOKEN_QUOTED_NAME, /* A field name in backquotes after a dot, such as `a-b`. */
    CEL_TOKEN_INT,
    CEL_TOKEN_UINT,
    CEL_TOKEN_DOUBLE,
    CEL_TOKEN_STRING,
    CEL_TOKEN_BYTES,
    CEL_TOKEN_SIGN, /* An operator, bracket or other punctuation. */
    CEL_TOKEN_BAD
};

struct cel_token {
    enum cel_token_kind kind;
    /* The token as written in the source, except that a quoted name excludes its backquotes. */
    struct str text;
};

/* Reads the next token and advances *at past it. The caller starts with *at set to 0. */
struct cel_token cel_token_next(struct str source, size_t *at);

/* Returns whether the word cannot be a variable name, because it is a keyword or is reserved for future versions of
 * CEL. */
bool cel_is_reserved(struct str word);
bool cel_is_keyword(struct str word); /* Returns whether the word is true, false, null or in. */

/* Decodes a string or bytes literal, whose token includes the quotes and prefix. *out points into the source, or into
 * `memory` if the literal had to be unescaped. Returns NULL on success, or else an error message. */
const char *cel_literal_text(struct arena *memory, struct cel_token token, struct str *out);
