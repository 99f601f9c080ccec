#include "base/mem.h"
#include "kube/cel/check_internal.h"
#include "kube/cel/function.h"
#include "kube/cel/macro.h"

#include <assert.h>

/* The parser reads `sets.contains(a, b)` as a method call on `sets`. This turns such a node into a call of the
 * namespaced function, if there is one. */
static void join_namespace(struct checker *c, struct cel_node *n)
{
    struct buf path buf_auto = BUF_INIT;
    uint32_t count;
    if (!n->has_receiver || !checker_path(c, n->args[0], &path)) return;
    buf_putc(&path, '.');
    buf_append(&path, n->name.p, n->name.n);
    const struct cel_overload *all = cel_overloads(buf_str(&path), &count);
    if (!all) return;
    n->name = all->name;
    n->has_receiver = false;
    n->args++;
    n->count--;
}

static bool overload_fits(struct checker *c, const struct cel_node *n, const struct cel_overload *o,
                          const struct cel_type *const *types, const struct cel_type **result)
{
    uint32_t first = c->unifier.count, trail = c->unifier.trail_count;
    for (uint32_t i = 0; i < n->count; i++) {
        const struct cel_type *param = cel_unify_instance(&c->unifier, o->params[i], first);
        if (cel_unify(&c->unifier, param, types[i])) continue;
        cel_unify_undo(&c->unifier, trail);
        return false;
    }
    *result = cel_unify_instance(&c->unifier, o->result, first);
    return true;
}

static bool is_offered(const struct checker *c, const struct cel_overload *o)
{
    if (o->row->since == CEL_SINCE_CHANGES) return c->env->makes_changes;
    return o->row->since <= c->env->version;
}

/* Records the overloads that match the argument types, and returns the result type, or NULL if none matches. The actual
 * arguments select one of them at run time. */
static const struct cel_type *choose_overloads(struct checker *c, struct cel_node *n,
                                               const struct cel_overload *all, uint32_t count,
                                               const struct cel_type *const *types)
{
    const struct cel_type *result = NULL, *one;
    const struct cel_overload **chosen = arena_array(c->memory, const struct cel_overload *, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct cel_overload *o = &all[i];
        if (o->count != n->count || o->has_receiver != n->has_receiver || !is_offered(c, o))
            continue;
        if (!overload_fits(c, n, o, types, &one)) {
            if (!c->env->unchecked) continue;
            one = cel_type_of(CEL_DYN);
        }
        chosen[n->overload_count++] = o;
        bool differs = result && cel_unify_resolve(&c->unifier, result)->kind !=
                                     cel_unify_resolve(&c->unifier, one)->kind;
        result = differs ? cel_type_of(CEL_DYN) : one;
    }
    n->overloads = chosen;
    return result;
}

static bool is_known(const struct checker *c, const struct cel_overload *all, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (is_offered(c, &all[i])) return true;
    return false;
}

static bool is_bind(const struct checker *c, const struct cel_node *n)
{
    return c->env->selects_devices && n->has_receiver && n->count == 4 && str_is(n->name, "bind") &&
           n->args[0]->op == CEL_OP_NAME && str_is(n->args[0]->name, "cel");
}

/* Turns cel.bind(name, value, body) into a macro whose receiver is the value. */
static const struct cel_type *check_bind(struct checker *c, struct cel_node *n)
{
    static const struct cel_macro macro = {
        .name = "bind", .kind = CEL_MACRO_BIND, .variables = 1, .bodies = 1};
    const struct cel_node *name = n->args[1];
    if (name->op != CEL_OP_NAME)
        return checker_fail(c, name->at, "cel.bind() variable names must be simple identifiers");
    n->op = CEL_OP_MACRO;
    n->macro = &macro;
    n->variables[0] = name->name;
    n->args += 2;
    n->count = 2;
    return checker_macro(c, n);
}

const struct cel_type *checker_call(struct checker *c, struct cel_node *n)
{
    uint32_t count;
    if (is_bind(c, n)) return check_bind(c, n);
    join_namespace(c, n);
    const struct cel_overload *all = cel_overloads(n->name, &count);
    const struct cel_type **types = arena_array(c->memory, const struct cel_type *, n->count);
    for (uint32_t i = 0; i < n->count; i++) {
        n->args[i]->in_format = str_is(n->name, "format");
        types[i] = checker_node(c, n->args[i]);
    }
    if (!all || !is_known(c, all, count))
        return checker_fail(c, n->at, "undeclared reference to '%.*s' (in container '')",
                            STR_ARGS(n->name));
    const struct cel_type *result = choose_overloads(c, n, all, count, types);
    if (result) return result;
    return checker_no_overload(c, n->at, n->name, types, n->count, n->has_receiver);
}

static void push_local(struct checker *c, struct str name, const struct cel_type *type)
{
    mem_grow(c->locals, c->local_count, c->local_cap, 8);
    c->locals[c->local_count++] = (struct checker_local){name, type};
    if (c->local_count > c->local_max) c->local_max = c->local_count;
}

/* Determines the types of a macro's variables: the key and value for a map, or the index and item for a list. */
static void range_types(struct checker *c, struct cel_node *n, const struct cel_type *of,
                        const struct cel_type *out[2])
{
    bool two = n->macro->variables == 2;
    out[0] = out[1] = cel_type_of(CEL_DYN);
    if (n->macro->kind == CEL_MACRO_BIND) {
        out[0] = of;
    } else if (n->macro->kind == CEL_MACRO_OPTIONAL || n->macro->kind == CEL_MACRO_FLAT) {
        if (of->kind == CEL_OPTIONAL) out[0] = cel_unify_resolve(&c->unifier, of->item);
        if (of->kind != CEL_OPTIONAL && of->kind != CEL_DYN)
            (void)checker_no_overload(c, n->at, n->name, &of, 1, true);
    } else if (of->kind == CEL_LIST) {
        const struct cel_type *item = cel_unify_resolve(&c->unifier, of->item);
        out[0] = two ? cel_type_of(CEL_INT) : item;
        out[1] = item;
    } else if (of->kind == CEL_MAP && n->macro->kind != CEL_MACRO_SORT) {
        out[0] = cel_unify_resolve(&c->unifier, of->key);
        out[1] = cel_unify_resolve(&c->unifier, of->item);
    } else if (of->kind != CEL_DYN && of->kind != CEL_VARIABLE) {
        struct buf text buf_auto = BUF_INIT;
        cel_type_write(cel_unify_result(&c->unifier, of), &text);
        (void)checker_fail(c, n->args[0]->at,
                           "expression of type '%s' cannot be range of a comprehension (must be "
                           "list, map, or dynamic)",
                           text.data);
    }
}

static const struct cel_type *expect(struct checker *c, const struct cel_node *n,
                                     enum cel_kind kind, const struct cel_type *found)
{
    if (cel_unify(&c->unifier, cel_type_of(kind), found)) return found;
    return checker_fail(c, n->at, "expected type '%s' but found '%s'", cel_kind_name(kind),
                        cel_kind_name(cel_unify_resolve(&c->unifier, found)->kind));
}

static const struct cel_type *macro_result(struct checker *c, struct cel_node *n,
                                           const struct cel_type *of, const struct cel_type *key,
                                           const struct cel_type *body)
{
    const struct cel_node *last = n->args[n->count - 1];
    switch (n->macro->kind) {
    case CEL_MACRO_ALL:
    case CEL_MACRO_EXISTS:
    case CEL_MACRO_EXISTS_ONE:
        (void)expect(c, last, CEL_BOOL, body);
        return cel_type_of(CEL_BOOL);
    case CEL_MACRO_FILTER:
        (void)expect(c, last, CEL_BOOL, body);
        return cel_type_list(c->memory, key);
    case CEL_MACRO_MAP:
        return cel_type_list(c->memory, body);
    case CEL_MACRO_TRANSFORM:
        return cel_type_map(c->memory, key, body);
    case CEL_MACRO_ENTRIES:
        return expect(c, last, CEL_MAP, body);
    case CEL_MACRO_BIND:
        return body;
    case CEL_MACRO_SORT:
        return of;
    case CEL_MACRO_OPTIONAL:
        return cel_type_with(c->memory, CEL_OPTIONAL, body);
    default:
        return expect(c, last, CEL_OPTIONAL, body);
    }
}

const struct cel_type *checker_macro(struct checker *c, struct cel_node *n)
{
    const struct cel_type *of = cel_unify_resolve(&c->unifier, checker_node(c, n->args[0])),
                          *types[2];
    range_types(c, n, of, types);
    assert(n->macro->variables <= 2);
    n->slot = (uint16_t)c->local_count;
    for (unsigned i = 0; i < n->macro->variables; i++) push_local(c, n->variables[i], types[i]);
    if (n->macro->bodies == 2) (void)expect(c, n->args[1], CEL_BOOL, checker_node(c, n->args[1]));
    const struct cel_type *body = checker_node(c, n->args[n->count - 1]);
    c->local_count -= n->macro->variables;
    return macro_result(c, n, of, types[0], body);
}
