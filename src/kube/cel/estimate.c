#include "kube/cel/estimate.h"

#include "base/mem.h"
#include "kube/cel/function.h"
#include "kube/cel/macro.h"
#include "kube/cel/utf8.h"

/* The estimated cost and result size of a subexpression. */
struct guess {
    uint64_t cost;
    struct cel_sizes size;
    /* The type that the schema declares at this position in the document, which gives the value's maximum size. It is
     * NULL if the expression computes the value. */
    const struct cel_type *place;
    /* The value is a constructed list or map, and `key` and `item` hold the sizes of its contents. */
    bool has_entries;
    struct cel_sizes key, item;
};

struct estimator {
    const struct cel_environment *env;
    struct guess *locals;
};

static struct guess guess_node(struct estimator *e, const struct cel_node *n);

static struct cel_sizes join_sizes(struct cel_sizes a, struct cel_sizes b)
{
    return (struct cel_sizes){a.min < b.min ? a.min : b.min, a.max > b.max ? a.max : b.max};
}

/* Numbers, timestamps, durations and bools have size 1. Strings, lists and maps can have any size. */
static struct cel_sizes size_of_type(const struct cel_type *t)
{
    if (t->kind == CEL_OPTIONAL && t->item) t = t->item;
    bool scalar = t->kind == CEL_BOOL || t->kind == CEL_INT || t->kind == CEL_UINT ||
                  t->kind == CEL_DOUBLE || t->kind == CEL_TIMESTAMP || t->kind == CEL_DURATION;
    return (struct cel_sizes){scalar, scalar ? 1 : UINT64_MAX};
}

static struct guess guess_place(const struct cel_type *place, const struct cel_type *type)
{
    struct guess g = {.place = place, .size = size_of_type(type)};
    if (place) g.size = (struct cel_sizes){0, place->size_max};
    return g;
}

static struct guess guess_constant(const struct cel_node *n)
{
    struct guess g = {.size = {1, 1}};
    const struct cel_value *v = &n->value;
    if (v->kind == CEL_STRING) g.size.min = g.size.max = utf8_count(v->s);
    if (v->kind == CEL_BYTES) g.size.min = g.size.max = v->s.n;
    /* Kubernetes treats a type name as an identifier, which costs 1 to read. */
    if (v->kind == CEL_TYPE) g = (struct guess){.cost = 1};
    return g;
}

static struct guess guess_select(struct estimator *e, const struct cel_node *n)
{
    struct guess of = guess_node(e, n->args[0]);
    enum cel_kind kind = n->args[0]->type->kind;
    const struct cel_type *place = NULL;
    if (n->is_test) return (struct guess){.cost = of.cost, .size = {1, 1}};
    if (of.place && of.place->kind == CEL_OBJECT && !n->optional) {
        const struct cel_field *f = cel_type_field(of.place, n->name);
        place = f ? f->type : NULL;
    }
    if (of.place && of.place->kind == CEL_MAP && e->env->selects_devices) place = of.place->item;
    struct guess g = guess_place(place, n->type);
    g.cost = cel_sum(of.cost, kind == CEL_MAP || kind == CEL_OBJECT || n->optional);
    return g;
}

/* Kubernetes assumes that the items of a computed value are as large as the first variable, `self`. That is usually an
 * object, whose size is 0. CRDs rely on this behavior to stay within the cost limit. */
static const struct cel_type *place_of_computed_items(const struct estimator *e)
{
    return e->env->variable_count ? e->env->variables[0].type : NULL;
}

static struct guess guess_index(struct estimator *e, const struct cel_node *n)
{
    struct guess of = guess_node(e, n->args[0]), index = guess_node(e, n->args[1]);
    struct guess g = guess_place(of.place && !n->optional ? of.place->item : NULL, n->type);
    if (!of.place && !n->optional && !e->env->selects_devices && g.size.max == UINT64_MAX)
        g = guess_place(place_of_computed_items(e), n->type);
    if (of.has_entries) g.size = of.item;
    g.cost = cel_sum(cel_sum(of.cost, index.cost), 1);
    return g;
}

static struct guess guess_literal(struct estimator *e, const struct cel_node *n)
{
    uint32_t step = n->op == CEL_OP_MAP ? 2 : 1;
    struct guess g = {.cost = step == 2 ? 30 : 10, .has_entries = true, .key = {1, 1}};
    g.size.min = g.size.max = n->count / step;
    for (uint32_t i = 0; i < n->count; i++) {
        struct guess part = guess_node(e, n->args[i]);
        struct cel_sizes *sizes = i % step == step - 1 ? &g.item : &g.key;
        *sizes = i < step ? part.size : join_sizes(*sizes, part.size);
        g.cost = cel_sum(g.cost, part.cost);
    }
    return g;
}

static struct guess guess_call(struct estimator *e, const struct cel_node *n)
{
    struct cel_arg_estimate args[CEL_ARGS_MAX] = {0};
    struct guess g = {.size = size_of_type(n->type)};
    uint64_t cost = 0, own = 0;
    for (uint32_t i = 0; i < n->count && i < CEL_ARGS_MAX; i++) {
        struct guess part = guess_node(e, n->args[i]);
        cost = cel_sum(cost, part.cost);
        args[i] = (struct cel_arg_estimate){.size = part.size, .type = n->args[i]->type};
        if (part.place && part.place->item) {
            args[i].has_item = true;
            args[i].item.max = part.place->item->size_max;
        }
        if (n->args[i]->op == CEL_OP_CONSTANT) args[i].constant = &n->args[i]->value;
    }
    for (uint32_t i = 0; i < n->overload_count; i++) {
        struct cel_sizes size = g.size;
        uint64_t one = cel_call_estimate(n->overloads[i]->row->cost, args, n->count, &size);
        if (one > own) own = one;
        g.size = i ? join_sizes(g.size, size) : size;
    }
    g.cost = cel_sum(cost, own);
    return g;
}

static struct guess guess_parts(struct estimator *e, const struct cel_node *n)
{
    struct guess g = {.size = {1, 1}};
    for (uint32_t i = 0; i < n->count; i++)
        g.cost = cel_sum(g.cost, guess_node(e, n->args[i]).cost);
    return g;
}

static struct guess guess_condition(struct estimator *e, const struct cel_node *n)
{
    struct guess c = guess_node(e, n->args[0]), a = guess_node(e, n->args[1]),
                 b = guess_node(e, n->args[2]);
    struct guess g = {.size = join_sizes(a.size, b.size),
                      .has_entries = a.has_entries && b.has_entries};
    g.key = join_sizes(a.key, b.key);
    g.item = join_sizes(a.item, b.item);
    g.cost = cel_sum(c.cost, a.cost > b.cost ? a.cost : b.cost);
    return g;
}

/* Estimates the sizes of a macro's variables, which are keys and values, or indexes and items. */
static void set_locals(struct estimator *e, const struct cel_node *n, struct guess of)
{
    const struct cel_type *type = n->args[0]->type;
    const struct cel_type *root = place_of_computed_items(e);
    bool keys = type->kind == CEL_MAP || n->macro->variables == 2;
    struct guess key =
        guess_place(of.place ? of.place->key : root, type->key ? type->key : cel_type_of(CEL_INT));
    struct guess value = guess_place(of.place ? of.place->item : root,
                                     type->item ? type->item : cel_type_of(CEL_DYN));
    if (of.has_entries && !root) {
        key.size = of.key;
        value.size = of.item;
    }
    e->locals[n->slot] = keys ? key : value;
    if (n->macro->variables == 2) e->locals[n->slot + 1] = value;
}

/* Kubernetes expands cel.bind into a loop over an empty list, which costs 10 to create. */
static struct guess guess_bind(struct estimator *e, const struct cel_node *n)
{
    struct guess value = guess_node(e, n->args[0]);
    e->locals[n->slot] = value;
    struct guess body = guess_node(e, n->args[1]);
    body.cost = cel_sum(cel_sum(value.cost, 10), body.cost);
    return body;
}

static struct guess guess_macro(struct estimator *e, const struct cel_node *n)
{
    const struct cel_macro *m = n->macro;
    struct guess of = guess_node(e, n->args[0]), body = {0}, g = {.size = of.size};
    uint64_t each = m->per_item + m->per_kept;
    set_locals(e, n, of);
    for (uint32_t i = 1; i < n->count; i++) {
        body = guess_node(e, n->args[i]);
        each = cel_sum(each, body.cost);
    }
    g.has_entries = m->kind >= CEL_MACRO_FILTER && m->kind <= CEL_MACRO_TRANSFORM;
    g.key = m->kind == CEL_MACRO_TRANSFORM ? e->locals[n->slot].size : (struct cel_sizes){1, 1};
    g.item = m->kind == CEL_MACRO_FILTER ? e->locals[n->slot].size : body.size;
    uint64_t rounds = of.size.max, start = m->at_end;
    if (m->kind == CEL_MACRO_OPTIONAL || m->kind == CEL_MACRO_FLAT) rounds = 1, start = 1;
    if (m->kind <= CEL_MACRO_EXISTS_ONE) g.size = (struct cel_sizes){1, 1};
    if (m->kind == CEL_MACRO_FILTER || m->kind == CEL_MACRO_MAP) start += 10;
    if (m->kind == CEL_MACRO_TRANSFORM || m->kind == CEL_MACRO_ENTRIES) start += 30;
    /* Sorting costs a quadratic number of comparisons, plus the creation of two lists. */
    if (m->kind == CEL_MACRO_SORT) start = cel_sum(33, cel_scale(cel_product(rounds, rounds), 2.1));
    g.cost = cel_sum(cel_sum(of.cost, start), cel_product(rounds, each));
    return g;
}

static struct guess guess_node(struct estimator *e, const struct cel_node *n)
{
    struct guess g;
    switch (n->op) {
    case CEL_OP_CONSTANT:
        return guess_constant(n);
    case CEL_OP_VARIABLE:
        g = guess_place(e->env->variables[n->slot].type, n->type);
        g.cost = 1;
        return g;
    case CEL_OP_LOCAL:
        g = e->locals[n->slot];
        g.cost = 1;
        return g;
    case CEL_OP_SELECT:
        return guess_select(e, n);
    case CEL_OP_INDEX:
        return guess_index(e, n);
    case CEL_OP_LIST:
    case CEL_OP_MAP:
        return guess_literal(e, n);
    case CEL_OP_CALL:
        return guess_call(e, n);
    case CEL_OP_MACRO:
        return n->macro->kind == CEL_MACRO_BIND ? guess_bind(e, n) : guess_macro(e, n);
    case CEL_OP_CONDITION:
        return guess_condition(e, n);
    default:
        return guess_parts(e, n);
    }
}

uint64_t cel_estimate(const struct cel_environment *env, const struct cel_node *root,
                      unsigned locals)
{
    struct estimator e = {.env = env, .locals = mem_zalloc((locals + 1) * sizeof *e.locals)};
    uint64_t cost = guess_node(&e, root).cost;
    mem_free(e.locals);
    return cost;
}
