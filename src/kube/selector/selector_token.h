/* The tokens of a label selector. Private to selector*.c. */
#ifndef LOGSHIP_KUBE_SELECTOR_SELECTOR_TOKEN_H
#define LOGSHIP_KUBE_SELECTOR_SELECTOR_TOKEN_H

#include "base/str.h"

enum token_type {
    TOKEN_END,
    TOKEN_NAME, /* keys and values */
    TOKEN_IN,
    TOKEN_NOTIN,
    TOKEN_NOT,
    TOKEN_EQUALS,
    TOKEN_DOUBLE_EQUALS,
    TOKEN_NOT_EQUALS,
    TOKEN_GREATER,
    TOKEN_LESS,
    TOKEN_COMMA,
    TOKEN_OPEN,
    TOKEN_CLOSE,
    TOKEN_BAD, /* special characters that form no operator */
};

struct token {
    enum token_type type;
    struct str text;
};

/* Cuts the next token off the front of *rest. */
struct token token_next(struct str *rest);

#endif
