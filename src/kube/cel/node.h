/* The syntax tree of a CEL expression. The parser builds it, and the checker adds types and function overloads. Once
 * the expression is compiled, the tree is immutable. */
#pragma once

#include "kube/cel/value.h"

struct cel_macro;
struct cel_overload;

enum cel_op {
    CEL_OP_CONSTANT, /* A constant, stored in `value`. */
    /* An identifier in `name`. The checker turns it into CEL_OP_VARIABLE, CEL_OP_LOCAL or CEL_OP_CONSTANT. */
    CEL_OP_NAME,
    CEL_OP_VARIABLE, /* A variable of the environment, whose index is `slot`. */
    CEL_OP_LOCAL,    /* A variable of a macro, whose index is `slot`. */
    CEL_OP_UNBOUND,  /* An unknown identifier. It occurs only in unchecked expressions. */
    CEL_OP_SELECT,   /* The field selection args[0].name. */
    CEL_OP_INDEX,    /* The index operation args[0][args[1]]. */
    CEL_OP_LIST,     /* A list literal, whose items are `args`. */
    CEL_OP_MAP,      /* A map literal. Keys and values alternate in `args`. */
    /* An object literal, name{a: b}. Field names and values alternate in `args`. */
    CEL_OP_OBJECT,
    /* The call name(args). With has_receiver, it is the method call args[0].name(args[1], ...). */
    CEL_OP_CALL,
    CEL_OP_MACRO, /* The macro call args[0].name(variables..., args[1], ...). */
    CEL_OP_AND,   /* A chain of && with two or more operands in `args`. */
    CEL_OP_OR,
    CEL_OP_CONDITION, /* The conditional args[0] ? args[1] : args[2]. */
};

struct cel_node {
    uint8_t op;
    bool has_receiver;
    bool optional; /* The node is an optional selection or index: a.?b or a[?b]. */
    /* The item is written as ?a in a list, or as ?k: a in a map or object, so it is omitted if its optional is
     * empty. */
    bool marked;
    bool is_test; /* The selection is the presence test has(a.b). */
    /* The name has a leading dot, as in .a, so it never refers to a macro variable. */
    bool is_absolute;
    /* The node is within an argument of format(), where a list may have items of different types. */
    bool in_format;
    bool is_free; /* The call costs nothing, as in `x in [1, 2]` with a constant list. */
    uint16_t slot;
    uint32_t at;    /* The byte offset of the node in the source text. */
    uint32_t count; /* The number of entries in `args`. */
    uint32_t height;
    struct cel_node **args;
    struct str name;
    const struct cel_type *type; /* The type of the node's value, which the checker sets. */
    union {
        struct cel_value value;
        struct {
            const struct cel_macro *macro;
            struct str variables[2];
        };
        struct {
            /* The overloads that match the static types of the arguments. */
            const struct cel_overload *const *overloads;
            uint32_t overload_count;
        };
        /* The declared field that CEL_OP_SELECT reads, or NULL if it is not known. */
        const struct cel_field *field;
    };
};
