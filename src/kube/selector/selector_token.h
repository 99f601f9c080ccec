/* The tokenizer for label selectors. This header is private to selector*.c. */
#pragma once

#include "base/str.h"

enum token_type {
    TOKEN_END,
    TOKEN_NAME, /* A label key or value. */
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
    TOKEN_BAD, /* Special characters that do not form an operator. */
};

struct token {
    enum token_type type;
    struct str text;
};

/* Returns the next token and removes it from the front of *rest. */
struct token token_next(struct str *rest);
