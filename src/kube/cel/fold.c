#include "kube/cel/fold.h"

#include "kube/cel/container.h"
#include "kube/cel/eval.h"
#include "kube/cel/function.h"
#include "kube/cel/parser.h"
#include "kube/structural/regex.h"

#include <stdio.h>

struct folder {
    /* The run that evaluates constants. It allocates from the program's arena. */
    struct cel_run run;
    struct str text;
    bool strict;
    struct map *patterns;
    struct error *err;
};

static int fail(struct folder *f, const struct cel_node *n, const char *message)
{
    return f->strict ? cel_error_at(f->text, n->at, f->err, message) : 0;
}

static bool all_constant(const struct cel_node *n)
{
    for (uint32_t i = 0; i < n->count; i++)
        if (n->args[i]->op != CEL_OP_CONSTANT || n->args[i]->marked) return false;
    return true;
}

static void make_constant(struct cel_node *n, struct cel_value v)
{
    n->op = CEL_OP_CONSTANT;
    n->count = 0;
    n->value = v;
}

static int fold_literal(struct folder *f, struct cel_node *n)
{
    if (!all_constant(n)) return 0;
    struct cel_value v = cel_eval(&f->run, n);
    if (!cel_is_error(v)) make_constant(n, v);
    return 0;
}

/* Folds a type conversion of a constant, such as int('5') or duration('1h'). */
static int fold_conversion(struct folder *f, struct cel_node *n)
{
    struct cel_value v = cel_eval(&f->run, n);
    if (!cel_is_error(v)) {
        make_constant(n, v);
        return 0;
    }
    if (str_is(n->name, "duration")) return fail(f, n->args[0], "invalid duration argument");
    if (str_is(n->name, "timestamp")) return fail(f, n->args[0], "invalid timestamp argument");
    return 0;
}

/* Replaces the constant list in `x in ['a', 'b']` with a map, in which a lookup takes constant time. */
static void fold_membership(struct folder *f, struct cel_node *n)
{
    struct cel_value list = n->args[1]->value;
    if (n->args[1]->op != CEL_OP_CONSTANT || list.kind != CEL_LIST || !list.count) return;
    struct cel_value *pairs = cel_new(&f->run, struct cel_value, 2 * (size_t)list.count);
    if (!pairs) return;
    for (uint32_t i = 0; i < list.count; i++) {
        pairs[2 * (size_t)i] = list.items[i];
        pairs[2 * (size_t)i + 1] = cel_bool(true);
    }
    struct cel_value map = cel_map(&f->run, pairs, list.count, false);
    if (cel_is_error(map)) return;
    n->args[1]->value = map;
    n->is_free = true;
    const struct cel_overload **in_map = arena_new_of(f->run.memory, const struct cel_overload *);
    uint32_t count;
    *in_map = cel_overloads(n->name, &count);
    while ((*in_map)->kinds[1] != CEL_MAP) ++*in_map;
    n->overloads = in_map;
    n->overload_count = 1;
}

static int fold_pattern(struct folder *f, struct cel_node *n)
{
    const struct cel_value *pattern = &n->args[1]->value;
    struct error err = {0};
    struct regex *regex;
    if (n->args[1]->op != CEL_OP_CONSTANT || pattern->kind != CEL_STRING ||
        map_get(f->patterns, pattern->s.p, pattern->s.n))
        return 0;
    if (regex_compile(pattern->s, &regex, &err)) {
        if (!str_is(n->name, "matches")) return fail(f, n->args[1], err.text);
        return fail(f, n->args[1], "invalid matches argument");
    }
    arena_on_free(f->run.memory, regex, regex_free);
    /* The key is a copy, because an empty string may have no address that the map could use. */
    struct str key = {arena_text(f->run.memory, pattern->s), pattern->s.n};
    map_put(f->patterns, key.p, key.n, regex);
    return 0;
}

static int fold_call(struct folder *f, struct cel_node *n)
{
    const struct cel_function_row *row = n->overload_count ? n->overloads[0]->row : NULL;
    uint32_t count;
    if (!row) return 0;
    if (row->cost == CEL_COST_REGEX || row->cost == CEL_COST_FIND) return fold_pattern(f, n);
    if (str_is(n->name, "@in")) fold_membership(f, n);
    for (count = 0; cel_library_convert[count].name; count++)
        if (&cel_library_convert[count] == row && all_constant(n)) return fold_conversion(f, n);
    return 0;
}

static int fold(struct folder *f, struct cel_node *n)
{
    for (uint32_t i = 0; i < n->count; i++) {
        int rc = fold(f, n->args[i]);
        if (rc) return rc;
    }
    if (n->op == CEL_OP_LIST || n->op == CEL_OP_MAP) return fold_literal(f, n);
    return n->op == CEL_OP_CALL ? fold_call(f, n) : 0;
}

int cel_fold(struct arena *memory, struct str text, bool strict, struct cel_node *root,
             struct map *patterns, struct error *err)
{
    struct folder f = {.run = {.memory = memory, .cost_max = UINT64_MAX},
                       .text = text,
                       .strict = strict,
                       .patterns = patterns,
                       .err = err};
    return fold(&f, root);
}
