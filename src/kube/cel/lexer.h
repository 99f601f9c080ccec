/* Words of an expression: names, numbers, texts and signs. Texts of literals are decoded by
 * literal.c. */
#ifndef LOGSHIP_KUBE_CEL_LEXER_H
#define LOGSHIP_KUBE_CEL_LEXER_H

#include "base/arena.h"
#include "base/str.h"

#include <stdbool.h>

enum cel_token_kind {
    CEL_TOKEN_END,
    CEL_TOKEN_NAME,
    CEL_TOKEN_QUOTED_NAME, /* `a-b`, after a dot */
    CEL_TOKEN_INT,
    CEL_TOKEN_UINT,
    CEL_TOKEN_DOUBLE,
    CEL_TOKEN_STRING,
    CEL_TOKEN_BYTES,
    CEL_TOKEN_SIGN, /* an operator or a bracket */
    CEL_TOKEN_BAD
};

struct cel_token {
    enum cel_token_kind kind;
    struct str text; /* as written; of a quoted name without its quotes */
};

/* Reads the next word and moves *at, which begins at 0, behind it. */
struct cel_token cel_token_next(struct str source, size_t *at);

/* A word that cannot name a variable: a keyword, or reserved for later versions. */
bool cel_is_reserved(struct str word);
bool cel_is_keyword(struct str word); /* true, false, null, in */

/* The text of a string or bytes literal with its quotes and prefix; in `memory` if it has escapes.
 * NULL, or what is wrong with it. */
const char *cel_literal_text(struct arena *memory, struct cel_token token, struct str *out);

#endif
