/* The internal representation of a compiled label selector. */
#pragma once

#include "kube/selector/selector.h"

enum selector_op {
    OP_EQUALS,
    OP_DOUBLE_EQUALS,
    OP_NOT_EQUALS,
    OP_IN,
    OP_NOTIN,
    OP_EXISTS,
    OP_ABSENT,
    OP_GREATER,
    OP_LESS
};

struct requirement {
    struct str key;
    enum selector_op op;
    struct str *values; /* The values, sorted and without duplicates. */
    size_t count, cap;
    int64_t number; /* The operand of OP_GREATER and OP_LESS. */
};

struct selector {
    char *text;   /* A copy of the selector's source, into which all keys and values point. */
    bool nothing; /* The selector matches nothing, regardless of its requirements. */
    struct requirement *items;
    size_t count, cap;
};

/* Creates an empty selector with a copy of `text`. */
struct selector *selector_new(struct str text);
/* Adds and returns a requirement without values. The selector owns it. */
struct requirement *selector_add(struct selector *s, struct str key, enum selector_op op);
void requirement_add(struct requirement *r, struct str value);
/* Checks that the key and the values are valid for labels, and that the operator has the right number of values. It
 * also sorts the values, removes duplicates, and parses the operand of OP_GREATER and OP_LESS into `number`. */
int requirement_check(struct requirement *r, struct error *err);
