/* An expression as a tree. The parser makes it, the checker adds types and functions, and then it
 * never changes. */
#ifndef LOGSHIP_KUBE_CEL_NODE_H
#define LOGSHIP_KUBE_CEL_NODE_H

#include "kube/cel/value.h"

struct cel_macro;
struct cel_overload;

enum cel_op {
    CEL_OP_CONSTANT, /* value */
    CEL_OP_NAME,     /* name; after the check CEL_OP_VARIABLE, CEL_OP_LOCAL or CEL_OP_CONSTANT */
    CEL_OP_VARIABLE, /* slot: its number in the environment */
    CEL_OP_LOCAL,    /* slot: a variable of a macro */
    CEL_OP_UNBOUND,  /* a name that is unknown, in expressions that are not checked */
    CEL_OP_SELECT,   /* args[0].name */
    CEL_OP_INDEX,    /* args[0][args[1]] */
    CEL_OP_LIST,     /* args */
    CEL_OP_MAP,      /* keys and values in turn */
    CEL_OP_OBJECT,   /* name{a: b}: names and values in turn */
    CEL_OP_CALL,     /* name(args); with has_receiver args[0] stands before the name */
    CEL_OP_MACRO,    /* args[0].name(variables ..., args[1], ...) */
    CEL_OP_AND,      /* two or more args */
    CEL_OP_OR,
    CEL_OP_CONDITION, /* args[0] ? args[1] : args[2] */
};

struct cel_node {
    uint8_t op;
    bool has_receiver;
    bool optional;    /* a.?b, a[?b] */
    bool marked;      /* ?a in a list, ?k: a in a map: left out if it is none */
    bool is_test;     /* has(a.b) */
    bool is_absolute; /* .a */
    bool in_format;   /* a list whose items may differ in type */
    bool is_free;     /* a call that costs nothing: `x in [1, 2]` */
    uint16_t slot;
    uint32_t at;    /* where it stands in the text */
    uint32_t count; /* of args */
    uint32_t height;
    struct cel_node **args;
    struct str name;
    const struct cel_type *type; /* after the check */
    union {
        struct cel_value value;
        struct {
            const struct cel_macro *macro;
            struct str variables[2];
        };
        struct {
            const struct cel_overload *const
                *overloads; /* those that fit, by the argument's types */
            uint32_t overload_count;
            const struct regex *regex; /* of an argument that is a constant pattern */
        };
        const struct cel_field *field; /* the declared one that is selected, or NULL */
    };
};

#endif
