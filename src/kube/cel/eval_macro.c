/* Evaluates macros as loops, and charges the cost that their expanded form has in Kubernetes (macro.h). */
#include "kube/cel/eval.h"

#include "kube/cel/container.h"
#include "kube/cel/library_lists.h"
#include "kube/cel/macro.h"

/* The state of one macro loop: its variables and its result so far. */
struct loop {
    struct cel_run *run;
    const struct cel_node *n;
    struct cel_value *variables;
    struct cel_iter it;
    struct cel_builder made;
    /* The first error in all() or exists(). A later item that determines the result suppresses it. */
    struct cel_value error;
    uint32_t hits;
    bool decided;
};

static struct cel_value as_bool(struct cel_run *run, struct cel_value v)
{
    return v.kind == CEL_BOOL || cel_is_error(v) ? v : cel_fail(run, "no such overload");
}

static void set_variables(struct loop *l)
{
    bool keys = cel_is_mapping(l->it.of) || l->n->macro->variables == 2;
    l->variables[0] = keys ? l->it.key : l->it.value;
    if (l->n->macro->variables == 2) l->variables[1] = l->it.value;
}

/* Runs one iteration of all() or exists(). An item that determines the result ends the loop and suppresses earlier
 * errors. */
static struct cel_value step_quantifier(struct loop *l, bool decisive)
{
    struct cel_value v = as_bool(l->run, cel_eval(l->run, l->n->args[1]));
    if (cel_is_error(v) && !l->error.kind) l->error = v;
    l->decided = v.kind == CEL_BOOL && v.b == decisive;
    return cel_null();
}

/* Evaluates the macro's condition for the current item, and returns a bool or an error. Without a condition, every item
 * passes. */
static struct cel_value passes(struct loop *l)
{
    bool has_condition = l->n->macro->bodies == 2 || l->n->macro->kind == CEL_MACRO_FILTER ||
                         l->n->macro->kind == CEL_MACRO_EXISTS_ONE;
    struct cel_value v =
        has_condition ? as_bool(l->run, cel_eval(l->run, l->n->args[1])) : cel_bool(true);
    if (cel_is_true(v)) cel_charge_cost(l->run, l->n->macro->per_kept);
    return v;
}

static struct cel_value add_entries(struct loop *l, struct cel_value entries)
{
    if (!cel_is_mapping(entries)) return cel_fail(l->run, "no such overload");
    for (struct cel_iter it = cel_items(entries); cel_next(l->run, &it);) {
        cel_add(l->run, &l->made, it.key);
        cel_add(l->run, &l->made, it.value);
    }
    return cel_null();
}

/* Runs one iteration of any other looping macro: if the item passes the condition, its result is collected. */
static struct cel_value step_collect(struct loop *l)
{
    enum cel_macro_kind kind = l->n->macro->kind;
    const struct cel_node *body = l->n->args[l->n->count - 1];
    struct cel_value v = passes(l);
    if (!cel_is_true(v)) return v;
    l->hits++;
    if (kind == CEL_MACRO_EXISTS_ONE) return v;
    if (kind == CEL_MACRO_FILTER) {
        cel_add(l->run, &l->made, l->variables[0]);
        return v;
    }
    v = cel_eval(l->run, body);
    if (cel_is_error(v)) return v;
    if (kind == CEL_MACRO_ENTRIES) return add_entries(l, v);
    if (kind == CEL_MACRO_TRANSFORM) cel_add(l->run, &l->made, l->variables[0]);
    /* Kubernetes appends each result as a one-item list, which costs nothing to create if the item is a constant. */
    if (kind == CEL_MACRO_MAP && body->op == CEL_OP_CONSTANT) l->run->cost -= 10;
    cel_add(l->run, &l->made, v);
    return v;
}

static struct cel_value finish(struct loop *l)
{
    struct cel_run *run = l->run;
    struct cel_value made = cel_list(l->made.items, l->made.count);
    cel_charge_cost(run, l->n->macro->at_end);
    switch (l->n->macro->kind) {
    case CEL_MACRO_ALL:
    case CEL_MACRO_EXISTS:
        if (l->decided) return cel_bool(l->n->macro->kind == CEL_MACRO_EXISTS);
        return l->error.kind ? l->error : cel_bool(l->n->macro->kind == CEL_MACRO_ALL);
    case CEL_MACRO_EXISTS_ONE:
        return cel_bool(l->hits == 1);
    case CEL_MACRO_TRANSFORM:
    case CEL_MACRO_ENTRIES:
        return cel_map(run, l->made.items, l->made.count / 2, true);
    case CEL_MACRO_SORT:
        cel_charge_cost(run, cel_call_cost(run, CEL_COST_SORT, &made, 1, made));
        return cel_sort(run, l->it.of, made);
    default:
        return made;
    }
}

static struct cel_value eval_loop(struct cel_run *run, const struct cel_node *n,
                                  struct cel_value of)
{
    struct loop l = {.run = run, .n = n, .variables = &run->locals[n->slot], .it = cel_items(of)};
    bool quantifier = n->macro->kind == CEL_MACRO_ALL || n->macro->kind == CEL_MACRO_EXISTS;
    while (cel_next(run, &l.it)) {
        if (l.decided) {
            /* Kubernetes evaluates the loop condition once more before it leaves the loop. */
            cel_charge_cost(run, n->macro->per_item - 1u);
            break;
        }
        set_variables(&l);
        cel_charge_cost(run, n->macro->per_item);
        struct cel_value v =
            quantifier ? step_quantifier(&l, n->macro->kind == CEL_MACRO_EXISTS) : step_collect(&l);
        if (cel_is_error(v)) return v;
    }
    struct cel_value result = finish(&l);
    return run->stopped ? CEL_MAKE(CEL_ERROR, s, str_of(run->stopped)) : result;
}

/* Evaluates optMap and optFlatMap, whose body runs only if the optional has a value. */
static struct cel_value eval_optional(struct cel_run *run, const struct cel_node *n,
                                      struct cel_value of)
{
    cel_charge_cost(run, 1);
    if (!of.items) return of;
    run->locals[n->slot] = *of.items;
    cel_charge_cost(run, n->macro->per_kept);
    struct cel_value v = cel_eval(run, n->args[1]);
    if (cel_is_error(v)) return v;
    if (n->macro->kind == CEL_MACRO_OPTIONAL) return cel_some(run, v);
    return v.kind == CEL_OPTIONAL ? v : cel_fail(run, "no such overload");
}

struct cel_value cel_eval_macro(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value of = cel_eval(run, n->args[0]);
    bool optional = n->macro->kind == CEL_MACRO_OPTIONAL || n->macro->kind == CEL_MACRO_FLAT;
    if (n->macro->kind == CEL_MACRO_BIND && !run->stopped) {
        /* An error in the value matters only if the body reads it. */
        run->locals[n->slot] = of;
        return cel_eval(run, n->args[1]);
    }
    if (cel_is_error(of)) return of;
    if (optional && of.kind == CEL_OPTIONAL) return eval_optional(run, n, of);
    if (optional || (of.kind != CEL_LIST && !cel_is_mapping(of)))
        return cel_fail(run, "no such overload");
    return eval_loop(run, n, of);
}
