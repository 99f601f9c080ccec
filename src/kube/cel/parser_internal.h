/* Declarations shared by the two parts of the CEL parser, which handle operators (parser.c) and operands
 * (parser_member.c). */
#pragma once

#include "kube/cel/lexer.h"
#include "kube/cel/parser.h"

/* The limit on both the length of a chain of operators of the same precedence, and the nesting depth of brackets. */
enum { PARSER_DEPTH_MAX = 250 };

struct parser {
    struct arena *memory;
    struct str text;
    size_t at; /* The byte offset just after the current token. */
    struct cel_token token;
    unsigned version;
    unsigned depth;
    struct error *err;
    /* Parsing has failed, and `err` holds the first error. The parser then behaves as if the text had ended. */
    bool failed;
};

/* Records a syntax error at the offset `at`. Returns a placeholder node, so that callers need not check for NULL. */
struct cel_node *parser_fail(struct parser *p, uint32_t at, const char *message);
/* Like parser_fail, with an "unexpected ..." message for the current token. */
struct cel_node *parser_fail_token(struct parser *p);

uint32_t parser_position(const struct parser *p);
void parser_advance(struct parser *p);
bool parser_next_is(const struct parser *p, const char *sign);
/* If the current token is `sign`, consumes it and returns true. */
bool parser_take(struct parser *p, const char *sign);
void parser_expect(struct parser *p, const char *sign);

struct cel_node *parser_node(struct parser *p, enum cel_op op, uint32_t at);
void parser_set_args(struct parser *p, struct cel_node *n, struct cel_node *const *args,
                     uint32_t count);
struct cel_node *parser_call(struct parser *p, const char *name, uint32_t at,
                             struct cel_node *const *args, uint32_t count);

/* A growable array of nodes. */
struct parser_nodes {
    struct cel_node **items;
    size_t count, cap;
};
void parser_add(struct parser_nodes *list, struct cel_node *n);
/* Makes the nodes in `list` the arguments of `n`, and frees the list's array. */
void parser_finish(struct parser *p, struct cel_node *n, struct parser_nodes *list);

struct cel_node *parser_expression(struct parser *p);
/* Parses an operand: a literal, name, call or parenthesized expression, with all selections, method calls and indexes
 * that follow it. `minus` negates a leading number. */
struct cel_node *parser_member(struct parser *p, bool minus);
