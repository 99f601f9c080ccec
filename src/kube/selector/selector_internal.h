/* The parts of a compiled label selector. */
#ifndef LOGSHIP_KUBE_SELECTOR_SELECTOR_INTERNAL_H
#define LOGSHIP_KUBE_SELECTOR_SELECTOR_INTERNAL_H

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
    struct str *values; /* sorted, each once */
    size_t count, cap;
    int64_t number; /* the operand of OP_GREATER and OP_LESS */
};

struct selector {
    char *text;   /* keys and values point into it */
    bool nothing; /* matches no labels, whatever the requirements are */
    struct requirement *items;
    size_t count, cap;
};

struct selector *selector_new(struct str text); /* copies the text */
/* Adds a requirement without values; the selector owns it. */
struct requirement *selector_add(struct selector *s, struct str key, enum selector_op op);
void requirement_add(struct requirement *r, struct str value);
/* Checks key and values by the rules of labels, and how many values the operator needs. Sorts the
 * values. */
int requirement_check(struct requirement *r, struct error *err);

#endif
