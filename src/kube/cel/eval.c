#include "kube/cel/eval.h"

#include "kube/cel/container.h"
#include "kube/cel/function.h"

#include <math.h>

static struct cel_value stopped(const struct cel_run *run)
{
    return CEL_MAKE(CEL_ERROR, s, str_of(run->stopped));
}

/* Evaluates an index or a branch of `?:`, where a path (cel_is_path) costs nothing. */
static struct cel_value eval_free(struct cel_run *run, const struct cel_node *n)
{
    uint64_t cost = run->cost;
    struct cel_value v = cel_eval(run, n);
    if (cel_is_path(n)) run->cost = cost;
    return v;
}

static struct cel_value no_key(struct cel_run *run, struct cel_value key)
{
    switch (key.kind) {
    case CEL_STRING:
        return cel_fail(run, "no such key: %.*s", (int)(key.s.n < 200 ? key.s.n : 200), key.s.p);
    case CEL_INT:
        return cel_fail(run, "no such key: %lld", (long long)key.i);
    case CEL_UINT:
        return cel_fail(run, "no such key: %llu", (unsigned long long)key.u);
    default:
        return cel_fail(run, "no such key");
    }
}

static bool as_index(struct cel_value v, int64_t *out)
{
    if (v.kind == CEL_DOUBLE && v.d == floor(v.d) && fabs(v.d) < 1e15) {
        *out = (int64_t)v.d;
        return true;
    }
    *out = v.kind == CEL_UINT && v.u > INT64_MAX ? INT64_MAX : v.i;
    return v.kind == CEL_INT || v.kind == CEL_UINT;
}

/* Looks up a key or index and stores the value in *out. If there is none, returns false and stores the error in
 * *out. */
static bool look_up(struct cel_run *run, struct cel_value of, struct cel_value key,
                    struct cel_value *out)
{
    int64_t i;
    if (cel_is_mapping(of)) {
        if (cel_find(run, of, key, out)) return true;
        *out = of.has_default ? (struct cel_value){.kind = CEL_MAP} : no_key(run, key);
        return of.has_default;
    }
    if (of.kind != CEL_LIST) {
        *out = cel_fail(run, "no such overload");
    } else if (!as_index(key, &i)) {
        *out = cel_fail(run, "unsupported index type '%s' in list", cel_kind_name(key.kind));
    } else if (i < 0 || i >= of.count) {
        *out = cel_fail(run, "index out of bounds: %lld", (long long)i);
    } else {
        *out = cel_item(run, of, (uint32_t)i);
        return true;
    }
    return false;
}

static bool select_field(struct cel_run *run, const struct cel_node *n, struct cel_value of,
                         struct cel_value *out)
{
    struct cel_value name = cel_string(n->name);
    if (of.kind == CEL_OBJECT) {
        const struct cel_field *f = n->field ? n->field : cel_type_field(of.type, n->name);
        if (f && cel_field(run, of, f, out)) return true;
        *out = no_key(run, name);
        return false;
    }
    if (of.kind == CEL_NULL) {
        *out = no_key(run, name);
        return false;
    }
    if (!cel_is_mapping(of)) {
        *out = cel_fail(run, "type '%s' does not support field selection", cel_kind_name(of.kind));
        return false;
    }
    return look_up(run, of, name, out);
}

/* Evaluates a.b, a[b], a.?b, a[?b] and has(a.b). In each form, `a` may also be an optional. */
static struct cel_value eval_access(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value of = cel_eval(run, n->args[0]), key = cel_null(), v;
    if (cel_is_error(of)) return of;
    if (n->op == CEL_OP_INDEX) key = eval_free(run, n->args[1]);
    if (cel_is_error(key)) return key;
    if (!n->is_test) cel_charge_cost(run, cel_is_path(n->args[0]) ? 1 : 2);
    bool optional = of.kind == CEL_OPTIONAL;
    if (optional && !of.items) return n->is_test ? cel_bool(false) : of;
    if (optional) of = *of.items;
    bool found = n->op == CEL_OP_INDEX ? look_up(run, of, key, &v) : select_field(run, n, of, &v);
    if (run->stopped) return stopped(run);
    bool has_parts =
        cel_is_mapping(of) || of.kind == CEL_LIST || (of.kind == CEL_NULL && n->op != CEL_OP_INDEX);
    if (n->is_test) return has_parts ? cel_bool(found) : v;
    if (!optional && !n->optional) return v;
    if (!found && !has_parts) return v;
    return found ? cel_some(run, v) : cel_none();
}

/* Evaluates a list or map literal. An item that is marked with "?" is omitted if its optional is empty. */
static struct cel_value eval_literal(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value *items = cel_new(run, struct cel_value, n->count + 1);
    size_t count = 0, step = n->op == CEL_OP_MAP ? 2 : 1;
    cel_charge_cost(run, n->op == CEL_OP_MAP ? 30 : 10);
    if (!items) return stopped(run);
    for (uint32_t i = 0; i < n->count; i += (uint32_t)step) {
        for (size_t k = 0; k < step; k++) {
            items[count + k] = cel_eval(run, n->args[i + k]);
            if (cel_is_error(items[count + k])) return items[count + k];
        }
        struct cel_value *last = &items[count + step - 1];
        if (n->args[i + step - 1]->marked) {
            if (last->kind != CEL_OPTIONAL) return cel_fail(run, "no such overload");
            if (!last->items) continue;
            *last = *last->items;
        }
        count += step;
    }
    if (step == 2) return cel_map(run, items, count / 2, false);
    return cel_list(items, count);
}

/* Evaluates an object literal. A field that is marked with "?" is omitted if its optional is empty. */
static struct cel_value eval_object(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value *fields = cel_new(run, struct cel_value, n->count / 2 + 1);
    struct cel_value object = {.kind = CEL_OBJECT, .type = n->type, .items = fields};
    cel_charge_cost(run, 40);
    if (!fields) return stopped(run);
    if (n->type->kind != CEL_OBJECT) return cel_fail(run, "no such type: %.*s", STR_ARGS(n->name));
    for (uint32_t i = 1; i < n->count; i += 2) {
        struct cel_value v = cel_eval(run, n->args[i]);
        if (cel_is_error(v)) return v;
        if (n->args[i]->marked) {
            if (v.kind != CEL_OPTIONAL) return cel_fail(run, "no such overload");
            if (!v.items) continue;
            v = *v.items;
        }
        fields[i / 2] = v;
        object.count++;
    }
    return object;
}

static const struct cel_overload *choose(const struct cel_node *n, const struct cel_value *args)
{
    for (uint32_t i = 0; i < n->overload_count; i++) {
        const struct cel_overload *o = n->overloads[i];
        uint32_t k = 0;
        while (k < n->count && (o->kinds[k] == CEL_DYN || o->kinds[k] == args[k].kind ||
                                (o->kinds[k] == CEL_MAP && args[k].kind == CEL_OBJECT)))
            k++;
        if (k == n->count) return o;
    }
    return NULL;
}

static struct cel_value eval_call(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value args[CEL_ARGS_MAX];
    if (!n->overload_count) return cel_fail(run, "unbound function: %.*s", STR_ARGS(n->name));
    for (uint32_t i = 0; i < n->count; i++) {
        args[i] = cel_eval(run, n->args[i]);
        if (cel_is_error(args[i])) return args[i];
        bool enough = n->overloads[0]->row->cost == CEL_COST_FALLBACK && i == 0 &&
                      args[0].kind == CEL_OPTIONAL && args[0].items;
        if (enough) return n->overloads[0]->row->run(run, args, 1);
    }
    const struct cel_overload *o = choose(n, args);
    if (!o) return cel_fail(run, "no such overload");
    /* String arguments count as work, because even size() reads the whole string although it costs only one unit. */
    for (uint32_t i = 0; i < n->count; i++)
        if (args[i].kind == CEL_STRING && !cel_charge_work(run, args[i].s.n / 64))
            return stopped(run);
    struct cel_value result = o->row->run(run, args, n->count);
    if (run->stopped) return stopped(run);
    if (!n->is_free) cel_charge_cost(run, cel_call_cost(run, o->row->cost, args, n->count, result));
    return result;
}

/* Evaluates && and ||. An operand that determines the result suppresses errors in the other operands. */
static struct cel_value eval_logic(struct cel_run *run, const struct cel_node *n)
{
    bool decisive = n->op == CEL_OP_OR;
    struct cel_value first_error = {0};
    for (uint32_t i = 0; i < n->count; i++) {
        struct cel_value v = cel_eval(run, n->args[i]);
        if (run->stopped) return stopped(run);
        if (v.kind == CEL_BOOL && v.b == decisive) return v;
        if (v.kind != CEL_BOOL && !cel_is_error(v)) v = cel_fail(run, "no such overload");
        if (cel_is_error(v) && !first_error.kind) first_error = v;
    }
    return first_error.kind ? first_error : cel_bool(!decisive);
}

static struct cel_value eval_condition(struct cel_run *run, const struct cel_node *n)
{
    struct cel_value v = cel_eval(run, n->args[0]);
    if (cel_is_error(v)) return v;
    if (v.kind != CEL_BOOL) return cel_fail(run, "no such overload");
    return eval_free(run, n->args[v.b ? 1 : 2]);
}

struct cel_value cel_eval(struct cel_run *run, const struct cel_node *n)
{
    if (run->stopped) return stopped(run);
    switch (n->op) {
    case CEL_OP_CONSTANT:
        return n->value;
    case CEL_OP_VARIABLE:
        cel_charge_cost(run, 1);
        return run->variables[n->slot];
    case CEL_OP_LOCAL:
        cel_charge_cost(run, 1);
        return run->locals[n->slot];
    case CEL_OP_SELECT:
    case CEL_OP_INDEX:
        return eval_access(run, n);
    case CEL_OP_LIST:
    case CEL_OP_MAP:
        return eval_literal(run, n);
    case CEL_OP_OBJECT:
        return eval_object(run, n);
    case CEL_OP_CALL:
        return eval_call(run, n);
    case CEL_OP_MACRO:
        return cel_eval_macro(run, n);
    case CEL_OP_AND:
    case CEL_OP_OR:
        return eval_logic(run, n);
    case CEL_OP_CONDITION:
        return eval_condition(run, n);
    default:
        return cel_fail(run, "no such attribute(s): %.*s", STR_ARGS(n->name));
    }
}
