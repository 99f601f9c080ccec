/* Parses CEL operands: literals, names, calls, lists and maps, and the selections and indexes that follow them. */
#include "kube/cel/macro.h"
#include "kube/cel/parser_internal.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Parses comma-separated expressions up to the closing bracket `end`. If `pairs` is set, each item is "key: value" and
 * adds two nodes. `literal` is set for a list or map literal, whose items may be marked with "?". */
static void parse_items(struct parser *p, struct parser_nodes *list, const char *end, bool pairs,
                        bool literal)
{
    while (!parser_next_is(p, end) && !p->failed) {
        bool marked = literal && parser_take(p, "?");
        parser_add(list, parser_expression(p));
        if (pairs) {
            parser_expect(p, ":");
            parser_add(list, parser_expression(p));
        }
        list->items[list->count - 1]->marked = marked;
        if (!parser_take(p, ",")) break;
        /* A literal may have a trailing comma, but the arguments of a call may not. */
        if (parser_next_is(p, end) && !literal) parser_fail_token(p);
    }
    parser_expect(p, end);
}

static struct cel_node *parse_literal(struct parser *p, const char *end)
{
    uint32_t at = parser_position(p);
    bool pairs = *end == '}';
    struct parser_nodes items = {0};
    parser_advance(p);
    struct cel_node *n = parser_node(p, pairs ? CEL_OP_MAP : CEL_OP_LIST, at);
    parse_items(p, &items, end, pairs, true);
    parser_finish(p, n, &items);
    return n;
}

static struct cel_node *parse_number(struct parser *p, bool minus)
{
    struct cel_node *n = parser_node(p, CEL_OP_CONSTANT, parser_position(p));
    char digits[400];
    struct str t = p->token.text;
    enum cel_token_kind kind = p->token.kind;
    if (kind == CEL_TOKEN_UINT) t.n--;
    if (t.n + 2 > sizeof digits) return parser_fail(p, n->at, "invalid number literal");
    digits[0] = '-';
    memcpy(digits + 1, t.p, t.n);
    digits[t.n + 1] = '\0';
    errno = 0;
    if (kind == CEL_TOKEN_DOUBLE) {
        n->value = cel_double(strtod(digits + !minus, NULL));
        if (errno == ERANGE && isinf(n->value.d))
            return parser_fail(p, n->at, "invalid double literal");
    } else {
        bool hex = t.n > 1 && t.p[1] == 'x';
        uint64_t u = strtoull(digits + 1, NULL, hex ? 16 : 10);
        if (kind == CEL_TOKEN_UINT && errno) return parser_fail(p, n->at, "invalid uint literal");
        if (kind == CEL_TOKEN_INT && (errno || u > (uint64_t)INT64_MAX + minus))
            return parser_fail(p, n->at, "invalid int literal");
        n->value = kind == CEL_TOKEN_UINT ? cel_uint(u) : cel_int((int64_t)(minus ? 0 - u : u));
    }
    parser_advance(p);
    return n;
}

static struct cel_node *parse_text(struct parser *p)
{
    struct cel_node *n = parser_node(p, CEL_OP_CONSTANT, parser_position(p));
    const char *wrong = cel_literal_text(p->memory, p->token, &n->value.s);
    if (wrong) return parser_fail(p, n->at, wrong);
    n->value.kind = p->token.kind == CEL_TOKEN_STRING ? CEL_STRING : CEL_BYTES;
    parser_advance(p);
    return n;
}

/* Turns the call has(a.b) into a presence test on the selection a.b. */
static struct cel_node *parse_has(struct parser *p, struct cel_node *call)
{
    struct cel_node *n = call->args[0];
    if (n->op != CEL_OP_SELECT || n->is_test)
        return parser_fail(p, call->at, "invalid argument to has() macro");
    n->is_test = true;
    return n;
}

static struct cel_node *parse_name(struct parser *p)
{
    uint32_t at = parser_position(p);
    bool absolute = parser_take(p, ".");
    struct str name = p->token.text;
    if (p->token.kind != CEL_TOKEN_NAME || cel_is_keyword(name)) return parser_fail_token(p);
    if (cel_is_reserved(name)) {
        char message[64];
        (void)snprintf(message, sizeof message, "reserved identifier: %.*s", STR_ARGS(name));
        return parser_fail(p, at, message);
    }
    parser_advance(p);
    struct cel_node *n = parser_node(p, CEL_OP_NAME, at);
    n->name = name;
    n->is_absolute = absolute;
    if (!parser_take(p, "(")) return n;
    struct parser_nodes args = {0};
    n->op = CEL_OP_CALL;
    parse_items(p, &args, ")", false, false);
    parser_finish(p, n, &args);
    return str_is(name, "has") && n->count == 1 && !p->failed ? parse_has(p, n) : n;
}

static struct cel_node *parse_primary(struct parser *p, bool minus)
{
    struct cel_node *n;
    switch (p->token.kind) {
    case CEL_TOKEN_INT:
    case CEL_TOKEN_UINT:
    case CEL_TOKEN_DOUBLE:
        return parse_number(p, minus);
    case CEL_TOKEN_STRING:
    case CEL_TOKEN_BYTES:
        return parse_text(p);
    case CEL_TOKEN_NAME:
        if (!cel_is_keyword(p->token.text) || str_is(p->token.text, "in")) return parse_name(p);
        n = parser_node(p, CEL_OP_CONSTANT, parser_position(p));
        n->value =
            str_is(p->token.text, "null") ? cel_null() : cel_bool(str_is(p->token.text, "true"));
        parser_advance(p);
        return n;
    default:
        if (parser_next_is(p, "[")) return parse_literal(p, "]");
        if (parser_next_is(p, "{")) return parse_literal(p, "}");
        if (parser_next_is(p, ".")) return parse_name(p);
        if (!parser_take(p, "(")) return parser_fail_token(p);
        n = parser_expression(p);
        parser_expect(p, ")");
        return n;
    }
}

/* Turns a method call into a macro, whose first arguments are the names of its variables. */
static struct cel_node *make_macro(struct parser *p, struct cel_node *n,
                                   const struct cel_macro *macro)
{
    struct str names[2] = {0};
    for (unsigned i = 0; i < macro->variables; i++) {
        const struct cel_node *name = n->args[1 + i];
        if (name->op != CEL_OP_NAME || name->is_absolute)
            return parser_fail(p, name->at, "argument must be a simple name");
        names[i] = name->name;
    }
    if (macro->variables == 2 && str_eq(names[0], names[1]))
        return parser_fail(p, n->at, "duplicate variable name");
    n->op = CEL_OP_MACRO;
    n->macro = macro;
    memcpy(n->variables, names, sizeof names);
    for (uint32_t i = 1; i + macro->variables < n->count; i++)
        n->args[i] = n->args[i + macro->variables];
    n->count -= macro->variables;
    return n;
}

static struct cel_node *parse_method(struct parser *p, struct cel_node *receiver, uint32_t at,
                                     struct str name)
{
    struct parser_nodes args = {0};
    struct cel_node *n = parser_node(p, CEL_OP_CALL, at);
    n->name = name;
    n->has_receiver = true;
    parser_add(&args, receiver);
    parse_items(p, &args, ")", false, false);
    parser_finish(p, n, &args);
    const struct cel_macro *macro = cel_macro_find(name, n->count - 1, p->version);
    return macro && !p->failed ? make_macro(p, n, macro) : n;
}

static struct cel_node *parse_select(struct parser *p, struct cel_node *of)
{
    uint32_t at = parser_position(p);
    parser_advance(p);
    bool optional = parser_take(p, "?"), quoted = p->token.kind == CEL_TOKEN_QUOTED_NAME;
    struct str name = p->token.text;
    if (!quoted && (p->token.kind != CEL_TOKEN_NAME || cel_is_keyword(name)))
        return parser_fail_token(p);
    parser_advance(p);
    if (!optional && !quoted && parser_take(p, "(")) return parse_method(p, of, at, name);
    struct cel_node *n = parser_node(p, CEL_OP_SELECT, at);
    n->name = name;
    n->optional = optional;
    parser_set_args(p, n, &of, 1);
    return n;
}

static struct cel_node *parse_index(struct parser *p, struct cel_node *of)
{
    struct cel_node *n = parser_node(p, CEL_OP_INDEX, parser_position(p)), *args[2] = {of};
    parser_advance(p);
    n->optional = parser_take(p, "?");
    args[1] = parser_expression(p);
    parser_expect(p, "]");
    parser_set_args(p, n, args, 2);
    return n;
}

static bool is_path(const struct cel_node *n)
{
    while (n->op == CEL_OP_SELECT && !n->optional && !n->is_test) n = n->args[0];
    return n->op == CEL_OP_NAME;
}

static void put_path(const struct cel_node *n, struct buf *out)
{
    if (n->op == CEL_OP_SELECT) {
        put_path(n->args[0], out);
        buf_putc(out, '.');
    }
    buf_append(out, n->name.p, n->name.n);
}

/* Parses a field name in an object literal into a string constant. */
static struct cel_node *parse_field(struct parser *p)
{
    struct cel_node *n = parser_node(p, CEL_OP_CONSTANT, parser_position(p));
    if (p->token.kind != CEL_TOKEN_NAME && p->token.kind != CEL_TOKEN_QUOTED_NAME)
        return parser_fail_token(p);
    n->value = cel_string(p->token.text);
    parser_advance(p);
    return n;
}

/* Parses an object literal such as Object.spec{replicas: 3}. `type` is the name before the brace, which is already
 * parsed. */
static struct cel_node *parse_object(struct parser *p, const struct cel_node *type)
{
    struct cel_node *n = parser_node(p, CEL_OP_OBJECT, parser_position(p));
    struct parser_nodes items = {0};
    struct buf name buf_auto = BUF_INIT;
    put_path(type, &name);
    n->name = (struct str){arena_text(p->memory, buf_str(&name)), name.len};
    parser_advance(p);
    while (!parser_next_is(p, "}") && !p->failed) {
        bool marked = parser_take(p, "?");
        parser_add(&items, parse_field(p));
        parser_expect(p, ":");
        parser_add(&items, parser_expression(p));
        items.items[items.count - 1]->marked = marked;
        if (!parser_take(p, ",")) break;
    }
    parser_expect(p, "}");
    parser_finish(p, n, &items);
    return n;
}

struct cel_node *parser_member(struct parser *p, bool minus)
{
    struct cel_node *n = parse_primary(p, minus);
    for (unsigned parts = 1; !p->failed; parts++) {
        if (parts > PARSER_DEPTH_MAX)
            return parser_fail(p, parser_position(p), "max recursion depth exceeded");
        if (parser_next_is(p, ".")) {
            n = parse_select(p, n);
        } else if (parser_next_is(p, "[")) {
            n = parse_index(p, n);
        } else if (parser_next_is(p, "{") && is_path(n)) {
            n = parse_object(p, n);
        } else {
            break;
        }
    }
    return n;
}
