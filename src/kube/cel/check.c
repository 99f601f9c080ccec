#include "kube/cel/check_internal.h"

#include "base/mem.h"
#include "kube/cel/parser.h"

enum { PATH_PARTS_MAX = 5 };

const struct cel_type *checker_fail(struct checker *c, uint32_t at, const char *format, ...)
{
    struct buf message buf_auto = BUF_INIT;
    va_list args;
    if (c->failed || c->env->unchecked) return cel_type_of(CEL_DYN);
    va_start(args, format);
    buf_vprintf(&message, format, args);
    va_end(args);
    c->failed = true;
    if (c->unifier.steps > CEL_UNIFY_STEPS) {
        /* The real cause is that deeply nested types have used up the unifier's step limit. */
        buf_clear(&message);
        buf_puts(&message, "the types of this expression are too large");
    }
    (void)cel_error_at(c->text, at, c->err, message.data);
    return cel_type_of(CEL_DYN);
}

const struct cel_type *checker_no_overload(struct checker *c, uint32_t at, struct str name,
                                           const struct cel_type *const *types, uint32_t count,
                                           bool has_receiver)
{
    struct buf list buf_auto = BUF_INIT;
    for (uint32_t i = 0; i < count; i++) {
        if (i && !(has_receiver && i == 1)) buf_puts(&list, ", ");
        cel_type_write(cel_unify_result(&c->unifier, types[i]), &list);
        if (has_receiver && i == 0) buf_puts(&list, ".(");
    }
    return checker_fail(c, at, "found no matching overload for '%.*s' applied to '%s%s)'",
                        STR_ARGS(name), has_receiver ? "" : "(", list.data ? list.data : "");
}

static const struct checker_local *find_local(const struct checker *c, struct str name)
{
    for (uint32_t i = c->local_count; i--;)
        if (str_eq(c->locals[i].name, name)) return &c->locals[i];
    return NULL;
}

bool checker_path(const struct checker *c, const struct cel_node *n, struct buf *out)
{
    struct str parts[PATH_PARTS_MAX];
    unsigned count = 0;
    for (; n->op == CEL_OP_SELECT && !n->optional && !n->is_test; n = n->args[0]) {
        if (count == PATH_PARTS_MAX - 1) return false;
        parts[count++] = n->name;
    }
    if (n->op != CEL_OP_NAME || (!n->is_absolute && find_local(c, n->name))) return false;
    buf_append(out, n->name.p, n->name.n);
    while (count--) {
        buf_putc(out, '.');
        buf_append(out, parts[count].p, parts[count].n);
    }
    return true;
}

/* Resolves a name to a variable of the environment or to a type. Returns the node's type, or NULL if it is neither. */
static const struct cel_type *resolve_name(struct checker *c, struct cel_node *n, struct str name)
{
    for (uint32_t i = 0; i < c->env->variable_count; i++) {
        if (!str_eq(c->env->variables[i].name, name)) continue;
        n->op = CEL_OP_VARIABLE;
        n->slot = (uint16_t)i;
        return c->env->variables[i].type;
    }
    enum cel_kind kind = cel_kind_named(name);
    if (kind == CEL_DYN) return NULL;
    n->op = CEL_OP_CONSTANT;
    n->value = (struct cel_value){.kind = CEL_TYPE, .type = cel_type_of(kind)};
    return cel_type_with(c->memory, CEL_TYPE, cel_type_of(kind));
}

static const struct cel_type *check_name(struct checker *c, struct cel_node *n)
{
    const struct checker_local *local = n->is_absolute ? NULL : find_local(c, n->name);
    if (local) {
        n->op = CEL_OP_LOCAL;
        n->slot = (uint16_t)(local - c->locals);
        return local->type;
    }
    const struct cel_type *t = resolve_name(c, n, n->name);
    if (t) return t;
    n->op = CEL_OP_UNBOUND;
    return checker_fail(c, n->at, "undeclared reference to '%.*s' (in container '')",
                        STR_ARGS(n->name));
}

/* Returns the type of the field that `n` selects from a value of the type `of`. */
static const struct cel_type *type_of_field(struct checker *c, struct cel_node *n,
                                            const struct cel_type *of)
{
    switch (of->kind) {
    case CEL_DYN:
    case CEL_VARIABLE:
        return cel_type_of(CEL_DYN);
    case CEL_MAP:
        return cel_unify_resolve(&c->unifier, of->item);
    case CEL_OBJECT:
        n->field = cel_type_field(of, n->name);
        if (n->field) return n->field->type;
        return checker_fail(c, n->at, "undefined field '%.*s'", STR_ARGS(n->name));
    default:
        return checker_fail(c, n->at, "type '%s' does not support field selection",
                            cel_kind_name(of->kind));
    }
}

/* If `t` is an optional type, sets *optional and returns the wrapped type. Otherwise it returns `t`. */
static const struct cel_type *unwrap(struct checker *c, const struct cel_type *t, bool *optional)
{
    t = cel_unify_resolve(&c->unifier, t);
    if (t->kind != CEL_OPTIONAL) return t;
    *optional = true;
    return cel_unify_resolve(&c->unifier, t->item);
}

static const struct cel_type *wrap(struct checker *c, const struct cel_type *t, bool optional)
{
    return optional ? cel_type_with(c->memory, CEL_OPTIONAL, t) : t;
}

static const struct cel_type *check_select(struct checker *c, struct cel_node *n)
{
    struct buf path buf_auto = BUF_INIT;
    if (checker_path(c, n, &path)) {
        const struct cel_type *t = resolve_name(c, n, buf_str(&path));
        if (t) return t;
    }
    bool optional = n->optional;
    const struct cel_type *of = unwrap(c, checker_node(c, n->args[0]), &optional);
    const struct cel_type *t = type_of_field(c, n, of);
    return n->is_test ? cel_type_of(CEL_BOOL) : wrap(c, t, optional);
}

static const struct cel_type *check_index(struct checker *c, struct cel_node *n)
{
    bool optional = n->optional;
    const struct cel_type *types[2] = {checker_node(c, n->args[0]), checker_node(c, n->args[1])};
    const struct cel_type *of = unwrap(c, types[0], &optional);
    if (of->kind == CEL_DYN || of->kind == CEL_VARIABLE)
        return wrap(c, cel_type_of(CEL_DYN), optional);
    bool fits = of->kind == CEL_LIST ? cel_unify(&c->unifier, cel_type_of(CEL_INT), types[1])
                : of->kind == CEL_MAP
                    ? cel_unify(&c->unifier, of->key ? of->key : cel_type_of(CEL_DYN), types[1])
                    : false;
    if (!fits)
        return checker_no_overload(c, n->at, n->optional ? STR("_[?_]") : STR("_[_]"), types, 2,
                                   false);
    return wrap(c, cel_unify_resolve(&c->unifier, of->item), optional);
}

static void fail_mixed(struct checker *c, uint32_t at, const struct cel_type *expected,
                       const struct cel_type *found)
{
    struct buf text buf_auto = BUF_INIT;
    buf_puts(&text, "expected type '");
    cel_type_write(cel_unify_result(&c->unifier, expected), &text);
    buf_puts(&text, "' but found '");
    cel_type_write(cel_unify_result(&c->unifier, found), &text);
    (void)checker_fail(c, at, "%s'", text.data);
}

const struct cel_type *checker_item(struct checker *c, struct cel_node *n)
{
    const struct cel_type *t = cel_unify_resolve(&c->unifier, checker_node(c, n));
    if (!n->marked || t->kind == CEL_DYN) return t;
    if (t->kind == CEL_OPTIONAL) return cel_unify_resolve(&c->unifier, t->item);
    fail_mixed(c, n->at, cel_type_with(c->memory, CEL_OPTIONAL, t), t);
    return t;
}

/* Checks the items args[first], args[first + step] and so on, and returns their common type. */
static const struct cel_type *check_items(struct checker *c, struct cel_node *n, uint32_t first,
                                          uint32_t step)
{
    const struct cel_type *all = NULL;
    for (uint32_t i = first; i < n->count; i += step) {
        n->args[i]->in_format = n->in_format;
        const struct cel_type *t = checker_item(c, n->args[i]);
        const struct cel_type *joined = cel_unify_join(&c->unifier, all, t);
        bool differs = all && joined->kind == CEL_DYN && all->kind != CEL_DYN && t->kind != CEL_DYN;
        if (differs && !n->in_format && c->env->strict) fail_mixed(c, n->args[i]->at, all, t);
        all = joined;
    }
    return all ? all : cel_unify_variable(&c->unifier);
}

static const struct cel_type *check_literal(struct checker *c, struct cel_node *n)
{
    if (n->op == CEL_OP_LIST) return cel_type_list(c->memory, check_items(c, n, 0, 1));
    const struct cel_type *key = check_items(c, n, 0, 2);
    return cel_type_map(c->memory, key, check_items(c, n, 1, 2));
}

static const struct cel_type *check_logic(struct checker *c, struct cel_node *n)
{
    struct str name = n->op == CEL_OP_AND ? STR("_&&_") : STR("_||_");
    const struct cel_type *boolean = cel_type_of(CEL_BOOL);
    for (uint32_t i = 0; i < n->count; i++) {
        const struct cel_type *t = checker_node(c, n->args[i]);
        const struct cel_type *types[2] = {i ? boolean : t, i ? t : boolean};
        if (!cel_unify(&c->unifier, boolean, t))
            checker_no_overload(c, n->at, name, types, 2, false);
    }
    return boolean;
}

static const struct cel_type *check_condition(struct checker *c, struct cel_node *n)
{
    const struct cel_type *types[3];
    for (uint32_t i = 0; i < 3; i++) types[i] = checker_node(c, n->args[i]);
    if (cel_unify(&c->unifier, cel_type_of(CEL_BOOL), types[0]) &&
        cel_unify(&c->unifier, types[1], types[2]))
        return cel_unify_join(&c->unifier, types[1], types[2]);
    return checker_no_overload(c, n->at, STR("_?_:_"), types, 3, false);
}

static const struct cel_type *check_by_op(struct checker *c, struct cel_node *n)
{
    switch (n->op) {
    case CEL_OP_CONSTANT:
        return cel_type_of(n->value.kind);
    case CEL_OP_NAME:
        return check_name(c, n);
    case CEL_OP_SELECT:
        return check_select(c, n);
    case CEL_OP_INDEX:
        return check_index(c, n);
    case CEL_OP_LIST:
    case CEL_OP_MAP:
        return check_literal(c, n);
    case CEL_OP_OBJECT:
        return checker_object(c, n);
    case CEL_OP_CALL:
        return checker_call(c, n);
    case CEL_OP_MACRO:
        return checker_macro(c, n);
    case CEL_OP_CONDITION:
        return check_condition(c, n);
    default:
        return check_logic(c, n);
    }
}

const struct cel_type *checker_node(struct checker *c, struct cel_node *n)
{
    if (c->failed) return cel_type_of(CEL_DYN);
    return n->type = check_by_op(c, n);
}

/* Replaces the type variables that remain in the tree. The recursion is safe because the parser limits the depth. */
static void finish(struct checker *c, struct cel_node *n)
{
    n->type = cel_unify_result(&c->unifier, n->type);
    for (uint32_t i = 0; i < n->count; i++) finish(c, n->args[i]);
}

int cel_check(struct arena *memory, const struct cel_environment *env, struct str text,
              struct cel_node *root, unsigned *locals, struct error *err)
{
    struct checker c = {
        .memory = memory, .env = env, .text = text, .unifier = {.memory = memory}, .err = err};
    (void)checker_node(&c, root);
    if (!c.failed) finish(&c, root);
    cel_unifier_free(&c.unifier);
    mem_free(c.locals);
    *locals = c.local_max;
    return c.failed ? E_INVALID : 0;
}
