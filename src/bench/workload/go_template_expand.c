/* Evaluates the syntax tree of a template. */
#include "bench/workload/go_template_internal.h"

enum { VARIABLES_MAX = 256, OPERATIONS_MAX = 1000000 };

struct expansion {
    struct {
        struct str name;
        struct mp value;
    } variables[VARIABLES_MAX];
    size_t variable_count;
    struct arena *strings; /* Holds the strings that functions have returned. */
    /* These two counters stop a template whose loops would run or allocate without a useful bound. */
    size_t operations, string_bytes;
    unsigned line;
    struct buf *out;
    size_t out_start;
    struct error *err;
};

static int expansion_charge(struct expansion *x)
{
    if (++x->operations <= OPERATIONS_MAX && x->string_bytes <= TEMPLATE_OUTPUT_MAX &&
        x->out->len - x->out_start <= TEMPLATE_OUTPUT_MAX)
        return 0;
    return error_set(x->err, E_TOOBIG, "the template needs more than %d operations or %d MiB",
                     OPERATIONS_MAX, TEMPLATE_OUTPUT_MAX >> 20);
}

static struct mp *variable_find(struct expansion *x, struct str name)
{
    for (size_t i = x->variable_count; i--;)
        if (str_eq(x->variables[i].name, name)) return &x->variables[i].value;
    error_set(x->err, E_INVALID, "the variable %.*s is not declared", STR_ARGS(name));
    return NULL;
}

static int variable_declare(struct expansion *x, struct str name, struct mp value)
{
    if (!name.n) return 0;
    if (x->variable_count == VARIABLES_MAX)
        return error_set(x->err, E_TOOBIG, "there are more than %d variables", VARIABLES_MAX);
    x->variables[x->variable_count].name = name;
    x->variables[x->variable_count++].value = value;
    return 0;
}

static int evaluate(struct expansion *x, const struct template_expression *e, struct mp dot,
                    struct mp *out);

static int evaluate_call(struct expansion *x, const struct template_expression *e, struct mp dot,
                         struct mp *out)
{
    struct template_call call = {.function = e->function};
    int rc = 0;
    for (const struct template_expression *a = e->arguments; a && !rc; a = a->next)
        rc = evaluate(x, a, dot, &call.arguments[call.count++]);
    if (rc) return rc;
    rc = e->function->run(&call, out, x->err);
    if (!rc && call.text.len) {
        out->s.p = arena_text(x->strings, buf_str(&call.text));
        x->string_bytes += call.text.len;
    }
    buf_free(&call.text);
    return rc ? error_wrap(x->err, rc, "%s", e->function->name) : 0;
}

static int evaluate(struct expansion *x, const struct template_expression *e, struct mp dot,
                    struct mp *out)
{
    int rc = expansion_charge(x);
    if (rc) return rc;
    if (e->function) return evaluate_call(x, e, dot, out);
    const struct mp *start = e->variable.n ? variable_find(x, e->variable) : &dot;
    if (!start) return E_INVALID;
    *out = e->literal.type == MP_END ? *start : e->literal;
    struct str rest = e->path, field;
    while (rest.n && str_split(&rest, '.', &field)) *out = mp_get_str(*out, field);
    /* A missing value carries its path, so that an error message can name it. */
    if (out->type == MP_END) *out = (struct mp){.type = MP_END, .s = e->path};
    return 0;
}

static int expand_list(struct expansion *x, const struct go_template *t, struct mp dot);

static int expand_range(struct expansion *x, const struct go_template *t, struct mp dot,
                        struct mp over)
{
    /* Numbers in workload parameters may be written as decimals. */
    bool counts = over.type == MP_INT || over.type == MP_DOUBLE;
    if (over.type == MP_STR || over.type == MP_BOOL)
        return error_set(x->err, E_INVALID, "range needs a number, a list or a map");
    struct mp_iter it = mp_items(over);
    size_t outer = x->variable_count;
    int64_t i = 0;
    for (; counts ? i < mp_i64(over, 0) : mp_iter_next(&it); i++) {
        struct mp number = {.type = MP_INT, .i = i}, item = counts ? number : it.value;
        struct mp key = over.type == MP_MAP ? (struct mp){.type = MP_STR, .s = it.key} : number;
        int rc = variable_declare(x, t->position, key);
        if (!rc) rc = variable_declare(x, t->variable, item);
        if (!rc) rc = expand_list(x, t->body, item);
        if (rc) return rc;
        x->variable_count = outer;
    }
    return i ? 0 : expand_list(x, t->otherwise, dot);
}

static int expand_action(struct expansion *x, const struct go_template *t, struct mp dot)
{
    if (t->action == ACTION_TEXT) {
        buf_append(x->out, t->text.p, t->text.n);
        return expansion_charge(x);
    }
    struct mp value = {0};
    x->line = t->line;
    int rc = evaluate(x, t->value, dot, &value);
    if (rc) return rc;
    if (t->action == ACTION_PRINT) return template_print(value, x->out, x->err);
    if (t->action == ACTION_RANGE) return expand_range(x, t, dot, value);
    if (t->action == ACTION_ASSIGN) {
        struct mp *variable = variable_find(x, t->variable);
        if (variable) *variable = value;
        return variable ? 0 : E_INVALID;
    }
    size_t outer = x->variable_count;
    rc = variable_declare(x, t->variable, value);
    if (rc || t->action == ACTION_DECLARE) return rc;
    rc = template_is_true(value) ? expand_list(x, t->body, t->action == ACTION_WITH ? value : dot)
                                 : expand_list(x, t->otherwise, dot);
    x->variable_count = outer;
    return rc;
}

static int expand_list(struct expansion *x, const struct go_template *t, struct mp dot)
{
    size_t outer = x->variable_count;
    int rc = 0;
    for (; t && !rc; t = t->next) rc = expand_action(x, t, dot);
    x->variable_count = outer;
    return rc;
}

int go_template_expand(const struct go_template *t, struct mp data, struct buf *out,
                       struct error *err)
{
    struct expansion x = {
        .strings = arena_new(), .line = 1, .out = out, .out_start = out->len, .err = err};
    variable_declare(&x, STR("$"), data);
    int rc = expand_list(&x, t, data);
    arena_free(x.strings);
    return rc ? error_wrap(err, rc, "line %u", x.line) : 0;
}
