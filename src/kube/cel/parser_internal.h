/* What the two halves of the parser share: operators (parser.c), and what they stand between
 * (parser_member.c). */
#ifndef LOGSHIP_KUBE_CEL_PARSER_INTERNAL_H
#define LOGSHIP_KUBE_CEL_PARSER_INTERNAL_H

#include "kube/cel/lexer.h"
#include "kube/cel/parser.h"

/* Operators of one level in a row, and brackets within brackets. */
enum { PARSER_DEPTH_MAX = 250 };

struct parser {
    struct arena *memory;
    struct str text;
    size_t at; /* behind the token */
    struct cel_token token;
    unsigned version;
    unsigned depth;
    struct error *err;
    bool failed; /* the first error is in err; the rest of the text counts as its end */
};

/* Both return a node that nobody looks at. */
struct cel_node *parser_fail(struct parser *p, uint32_t at, const char *message);
struct cel_node *parser_fail_token(struct parser *p); /* "unexpected ..." */

uint32_t parser_position(const struct parser *p);
void parser_advance(struct parser *p);
bool parser_sees(const struct parser *p, const char *sign);
bool parser_take(struct parser *p, const char *sign); /* advances if the sign is next */
void parser_expect(struct parser *p, const char *sign);

struct cel_node *parser_node(struct parser *p, enum cel_op op, uint32_t at);
void parser_set_args(struct parser *p, struct cel_node *n, struct cel_node *const *args,
                     uint32_t count);
struct cel_node *parser_call(struct parser *p, const char *name, uint32_t at,
                             struct cel_node *const *args, uint32_t count);

/* A growing array of nodes. */
struct parser_nodes {
    struct cel_node **items;
    size_t count, cap;
};
void parser_add(struct parser_nodes *list, struct cel_node *n);
void parser_finish(struct parser *p, struct cel_node *n, struct parser_nodes *list); /* frees it */

struct cel_node *parser_expression(struct parser *p);
/* A literal, name, call or bracket with all that follows by dots and brackets. */
struct cel_node *parser_member(struct parser *p, bool minus);

#endif
