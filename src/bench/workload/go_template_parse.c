/* Parses the text of a template into its syntax tree. */
#include "bench/workload/go_template_internal.h"

#include <ctype.h>
#include <stdlib.h>

struct template_parser {
    struct arena *arena;
    const char *at; /* The position in a NUL-terminated copy of the text. */
    const char *counted;
    unsigned line; /* The line number at `counted`. */
    unsigned depth;
    struct error *err;
};

static unsigned parser_line(struct template_parser *p)
{
    for (; p->counted < p->at; p->counted++) p->line += *p->counted == '\n';
    return p->line;
}

static int parser_expected(struct template_parser *p, const char *what)
{
    size_t n = strcspn(p->at, "\r\n");
    return error_set(p->err, E_INVALID, "expected %s at \"%.*s\"", what, n < 30 ? (int)n : 30,
                     p->at);
}

static void skip_spaces(struct template_parser *p)
{
    while (isspace((unsigned char)*p->at)) p->at++;
}

static bool take_symbol(struct template_parser *p, const char *symbol)
{
    skip_spaces(p);
    if (strncmp(p->at, symbol, strlen(symbol)) != 0) return false;
    p->at += strlen(symbol);
    return true;
}

static bool is_name_character(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static struct str take_name(struct template_parser *p, bool with_dots)
{
    const char *from = p->at;
    while (is_name_character(*p->at) || (with_dots && *p->at == '.')) p->at++;
    return (struct str){from, (size_t)(p->at - from)};
}

static bool take_keyword(struct template_parser *p, const char *keyword)
{
    skip_spaces(p);
    const char *from = p->at;
    if (str_is(take_name(p, false), keyword)) return true;
    p->at = from;
    return false;
}

static int parse_string(struct template_parser *p, struct mp *out)
{
    buf_auto struct buf text = BUF_INIT;
    char quote = *p->at++;
    for (; *p->at != quote; p->at++) {
        char c = *p->at;
        if (!c) return parser_expected(p, "the end of the string");
        if (c == '\\' && quote == '"') {
            c = *++p->at;
            if (!c || !strchr("nt\"\\", c)) return parser_expected(p, "n, t, \" or \\");
            c = c == 'n' ? '\n' : c == 't' ? '\t' : c;
        }
        buf_putc(&text, c);
    }
    p->at++;
    buf_puts(&text, "");
    *out = (struct mp){.type = MP_STR, .s = {arena_text(p->arena, buf_str(&text)), text.len}};
    return 0;
}

static int parse_number(struct template_parser *p, struct mp *out)
{
    char *integer_end, *end;
    long long integer = strtoll(p->at, &integer_end, 0);
    double number = strtod(p->at, &end);
    if (end == p->at) return parser_expected(p, "a value");
    *out = end == integer_end ? (struct mp){.type = MP_INT, .i = integer}
                              : (struct mp){.type = MP_DOUBLE, .d = number};
    p->at = end;
    return 0;
}

static int parse_pipeline(struct template_parser *p, struct template_expression **out);

static int parse_operand(struct template_parser *p, struct template_expression **out)
{
    if (take_symbol(p, "(")) {
        int rc = parse_pipeline(p, out);
        return rc || take_symbol(p, ")") ? rc : parser_expected(p, "\")\"");
    }
    struct template_expression *e = *out = arena_new_of(p->arena, struct template_expression);
    if (*p->at == '"' || *p->at == '`') return parse_string(p, &e->literal);
    if (*p->at == '$' || (*p->at == '.' && !isdigit((unsigned char)p->at[1]))) {
        const char *from = p->at;
        if (take_symbol(p, "$")) e->variable = (struct str){from, 1 + take_name(p, false).n};
        if (*p->at == '.') p->at++;
        e->path = take_name(p, true);
        return 0;
    }
    bool yes = take_keyword(p, "true");
    if (!yes && !take_keyword(p, "false")) return parse_number(p, &e->literal);
    e->literal = (struct mp){.type = MP_BOOL, .b = yes};
    return 0;
}

static bool at_command_end(struct template_parser *p)
{
    skip_spaces(p);
    return !*p->at || strchr("|)}", *p->at) || (p->at[0] == '-' && p->at[1] == '}');
}

/* Parses an operand or a function call. `piped` is the previous command of the pipeline, or NULL, and becomes the last
 * argument. */
static int parse_command(struct template_parser *p, struct template_expression *piped,
                         struct template_expression **out)
{
    skip_spaces(p);
    const char *from = p->at;
    struct str name = take_name(p, false);
    if (!isalpha((unsigned char)*from) || str_is(name, "true") || str_is(name, "false")) {
        p->at = from;
        return piped ? parser_expected(p, "a function") : parse_operand(p, out);
    }
    struct template_expression *e = *out = arena_new_of(p->arena, struct template_expression);
    if (!(e->function = template_function_find(name)))
        return error_set(p->err, E_UNSUPPORTED,
                         "the template function or action \"%.*s\" is not supported",
                         STR_ARGS(name));
    struct template_expression **last = &e->arguments;
    size_t count = piped != NULL;
    for (; !at_command_end(p); last = &(*last)->next, count++) {
        int rc = parse_operand(p, last);
        if (rc) return rc;
    }
    *last = piped;
    if (count >= e->function->least && count <= e->function->most) return 0;
    return error_set(p->err, E_INVALID, "%s cannot take %zu arguments", e->function->name, count);
}

static int parser_descend(struct template_parser *p)
{
    if (++p->depth <= TEMPLATE_DEPTH_MAX) return 0;
    return error_set(p->err, E_TOOBIG, "the template is nested more than %d levels deep",
                     TEMPLATE_DEPTH_MAX);
}

static int parse_pipeline(struct template_parser *p, struct template_expression **out)
{
    unsigned depth = p->depth;
    struct template_expression *result = NULL;
    do {
        int rc = parser_descend(p);
        if (!rc) rc = parse_command(p, result, &result);
        if (rc) return rc;
    } while (take_symbol(p, "|"));
    p->depth = depth;
    *out = result;
    return 0;
}

static int parse_action_end(struct template_parser *p)
{
    if (take_symbol(p, "-}}"))
        skip_spaces(p);
    else if (!take_symbol(p, "}}"))
        return parser_expected(p, "\"}}\"");
    return 0;
}

static struct str take_variable(struct template_parser *p)
{
    if (!take_symbol(p, "$")) return (struct str){0};
    const char *from = p->at - 1;
    return (struct str){from, 1 + take_name(p, false).n};
}

/* Parses the rest of an action: an optional "$x :=", "$x =" or "$i, $x :=", and a pipeline. */
static int parse_value(struct template_parser *p, struct go_template *t)
{
    const char *from = p->at;
    struct str position = {0}, variable = take_variable(p);
    if (variable.n && t->action == ACTION_RANGE && take_symbol(p, ",")) {
        position = variable;
        variable = take_variable(p);
    }
    bool declares = variable.n && take_symbol(p, ":=");
    if (declares || (variable.n && t->action == ACTION_PRINT && take_symbol(p, "="))) {
        t->position = position;
        t->variable = variable;
        if (t->action == ACTION_PRINT) t->action = declares ? ACTION_DECLARE : ACTION_ASSIGN;
    } else {
        p->at = from;
    }
    int rc = parse_pipeline(p, &t->value);
    return rc ? rc : parse_action_end(p);
}

static int parse_list(struct template_parser *p, struct go_template **out);

/* Parses an `if`, `with` or `range` from after its keyword up to and including its `end`. */
static int parse_block(struct template_parser *p, struct go_template *t)
{
    int rc = parser_descend(p);
    if (!rc) rc = parse_value(p, t);
    if (!rc) rc = parse_list(p, &t->body);
    if (rc) return rc;
    bool has_else = take_keyword(p, "else");
    if (has_else && take_keyword(p, "if")) {
        t->otherwise = arena_new_of(p->arena, struct go_template);
        *t->otherwise = (struct go_template){.action = ACTION_IF, .line = parser_line(p)};
        rc = parse_block(p, t->otherwise);
    } else {
        if (has_else && !(rc = parse_action_end(p))) rc = parse_list(p, &t->otherwise);
        if (!rc) rc = take_keyword(p, "end") ? parse_action_end(p) : parser_expected(p, "{{end}}");
    }
    p->depth--;
    return rc;
}

static int parse_action(struct template_parser *p, struct go_template *t)
{
    t->line = parser_line(p);
    if (take_symbol(p, "/*")) {
        const char *end = strstr(p->at, "*/");
        if (!end) return parser_expected(p, "the end of the comment");
        p->at = end + 2;
        return parse_action_end(p);
    }
    t->action = take_keyword(p, "if")      ? ACTION_IF
                : take_keyword(p, "with")  ? ACTION_WITH
                : take_keyword(p, "range") ? ACTION_RANGE
                                           : ACTION_PRINT;
    return t->action == ACTION_PRINT ? parse_value(p, t) : parse_block(p, t);
}

/* Parses up to the end of the text, or up to the keyword of an `else` or `end` action. */
static int parse_list(struct template_parser *p, struct go_template **out)
{
    for (;;) {
        struct go_template *text = *out = arena_new_of(p->arena, struct go_template);
        text->text.p = p->at;
        while (*p->at && (p->at[0] != '{' || p->at[1] != '{')) p->at++;
        text->text.n = (size_t)(p->at - text->text.p);
        if (!*p->at) return 0;
        p->at += 2;
        if (p->at[0] == '-' && isspace((unsigned char)p->at[1])) {
            p->at++;
            while (text->text.n && isspace((unsigned char)text->text.p[text->text.n - 1]))
                text->text.n--;
        }
        const char *from = p->at;
        if (take_keyword(p, "else") || take_keyword(p, "end")) {
            p->at = from;
            return 0;
        }
        text->next = arena_new_of(p->arena, struct go_template);
        int rc = parse_action(p, text->next);
        if (rc) return rc;
        out = &text->next->next;
    }
}

int go_template_parse(struct arena *arena, struct str text, const struct go_template **out,
                      struct error *err)
{
    if (text.n && memchr(text.p, 0, text.n))
        return error_set(err, E_INVALID, "the template contains a NUL byte; save it as UTF-8");
    const char *copy = arena_text(arena, text);
    struct template_parser p = {.arena = arena, .at = copy, .counted = copy, .line = 1, .err = err};
    struct go_template *list;
    int rc = parse_list(&p, &list);
    if (!rc && *p.at) rc = error_set(err, E_INVALID, "this else or end belongs to no block");
    if (rc) return error_wrap(err, rc, "line %u", parser_line(&p));
    *out = list;
    return 0;
}

bool go_template_is_constant(const struct go_template *t)
{
    return !t->next;
}
