#include "kube/cel/unify.h"

#include "base/mem.h"

enum { DEPTH_MAX = 300 };

void cel_unifier_free(struct cel_unifier *u)
{
    mem_free(u->bound);
    mem_free(u->trail);
}

const struct cel_type *cel_unify_variable(struct cel_unifier *u)
{
    struct cel_type *t = arena_new_of(u->memory, struct cel_type);
    t->kind = CEL_VARIABLE;
    t->variable = u->count;
    mem_grow(u->bound, u->count, u->cap, 16); // NOLINT: an array of pointers
    u->bound[u->count++] = NULL;
    return t;
}

const struct cel_type *cel_unify_resolve(const struct cel_unifier *u, const struct cel_type *t)
{
    if (!t) return cel_type_of(CEL_DYN);
    while (t->kind == CEL_VARIABLE && u->bound[t->variable]) t = u->bound[t->variable];
    return t;
}

/* Returns the list, map, optional or type `t` with its parameters replaced by `key` and `item`. */
static const struct cel_type *with_params(struct cel_unifier *u, const struct cel_type *t,
                                          const struct cel_type *key, const struct cel_type *item)
{
    if (key == t->key && item == t->item) return t;
    struct cel_type *copy = arena_new_of(u->memory, struct cel_type);
    *copy = *t;
    copy->key = key;
    copy->item = item;
    return copy;
}

const struct cel_type *cel_unify_instance(struct cel_unifier *u, const struct cel_type *t,
                                          uint32_t first)
{
    if (!t) return NULL;
    if (t->kind == CEL_VARIABLE) {
        while (u->count <= first + t->variable) cel_unify_variable(u);
        struct cel_type *own = arena_new_of(u->memory, struct cel_type);
        own->kind = CEL_VARIABLE;
        own->variable = first + t->variable;
        return own;
    }
    if (!t->key && !t->item) return t;
    return with_params(u, t, cel_unify_instance(u, t->key, first),
                       cel_unify_instance(u, t->item, first));
}

static void bind(struct cel_unifier *u, uint32_t variable, const struct cel_type *t)
{
    mem_grow(u->trail, u->trail_count, u->trail_cap, 16);
    u->trail[u->trail_count++] = (struct cel_binding){variable, u->bound[variable]};
    u->bound[variable] = t;
}

void cel_unify_undo(struct cel_unifier *u, uint32_t trail_count)
{
    while (u->trail_count > trail_count) {
        struct cel_binding b = u->trail[--u->trail_count];
        u->bound[b.variable] = b.before;
    }
}

static bool tired(struct cel_unifier *u, unsigned depth)
{
    return ++u->steps > CEL_UNIFY_STEPS || depth > DEPTH_MAX;
}

/* The occurs check: returns whether the variable appears in `t`, in which case it cannot be bound to `t`. */
static bool occurs(struct cel_unifier *u, uint32_t variable, const struct cel_type *t,
                   unsigned depth)
{
    t = cel_unify_resolve(u, t);
    if (tired(u, depth)) return true;
    if (t->kind == CEL_VARIABLE) return t->variable == variable;
    if (t->kind == CEL_OBJECT) return false;
    return (t->key && occurs(u, variable, t->key, depth + 1)) ||
           (t->item && occurs(u, variable, t->item, depth + 1));
}

/* Returns whether null is allowed where a value of this kind is expected. */
static bool takes_null(enum cel_kind kind)
{
    return kind == CEL_OBJECT || kind == CEL_TIMESTAMP || kind == CEL_DURATION ||
           kind >= CEL_OPTIONAL;
}

static bool fits(struct cel_unifier *u, const struct cel_type *a, const struct cel_type *b,
                 unsigned depth)
{
    a = cel_unify_resolve(u, a);
    b = cel_unify_resolve(u, b);
    if (a == b) return true;
    if (tired(u, depth)) return false;
    if (a->kind == CEL_VARIABLE || b->kind == CEL_VARIABLE) {
        const struct cel_type *open = a->kind == CEL_VARIABLE ? a : b, *other = open == a ? b : a;
        if (other->kind == CEL_VARIABLE && other->variable == open->variable) return true;
        if (occurs(u, open->variable, other, depth)) return false;
        bind(u, open->variable, other);
        return true;
    }
    if (a->kind == CEL_DYN || b->kind == CEL_DYN) return true;
    if (a->kind == CEL_NULL && b->kind != CEL_NULL) return takes_null(b->kind);
    if (b->kind == CEL_NULL && a->kind != CEL_NULL) return takes_null(a->kind);
    if (a->kind != b->kind) return false;
    if (a->kind == CEL_OBJECT)
        return a->name.n || b->name.n ? str_eq(a->name, b->name) : a->fields == b->fields;
    if (a->kind == CEL_TYPE) return true;
    return fits(u, a->key, b->key, depth + 1) && fits(u, a->item, b->item, depth + 1);
}

bool cel_unify(struct cel_unifier *u, const struct cel_type *a, const struct cel_type *b)
{
    const struct cel_type *bound = a->kind == CEL_VARIABLE ? u->bound[a->variable] : NULL;
    if (!fits(u, a, b, 0)) return false;
    /* A variable that two arguments share gets the more general type. */
    if (bound && cel_unify_resolve(u, b)->kind == CEL_DYN) bind(u, a->variable, b);
    if (bound && cel_unify_resolve(u, bound)->kind == CEL_NULL) bind(u, a->variable, b);
    return true;
}

static const struct cel_type *result_of(struct cel_unifier *u, const struct cel_type *t,
                                        unsigned depth)
{
    if (!t) return NULL;
    t = cel_unify_resolve(u, t);
    if (t->kind == CEL_VARIABLE || tired(u, depth)) return cel_type_of(CEL_DYN);
    if (t->kind == CEL_OBJECT || (!t->key && !t->item)) return t;
    return with_params(u, t, result_of(u, t->key, depth + 1), result_of(u, t->item, depth + 1));
}

const struct cel_type *cel_unify_result(struct cel_unifier *u, const struct cel_type *t)
{
    return result_of(u, t, 0);
}

/* Returns the more general of two compatible types, such as dyn rather than int. */
static const struct cel_type *more_general(struct cel_unifier *u, const struct cel_type *a,
                                           const struct cel_type *b, unsigned depth)
{
    a = cel_unify_resolve(u, a);
    b = cel_unify_resolve(u, b);
    if (a == b || a->kind == CEL_DYN || tired(u, depth)) return a;
    if (b->kind == CEL_DYN || a->kind == CEL_NULL) return b;
    if (a->kind != b->kind || (!a->key && !a->item) || (!b->key && !b->item)) return a;
    return with_params(u, a, a->key ? more_general(u, a->key, b->key, depth + 1) : NULL,
                       more_general(u, a->item, b->item, depth + 1));
}

const struct cel_type *cel_unify_join(struct cel_unifier *u, const struct cel_type *a,
                                      const struct cel_type *b)
{
    uint32_t trail = u->trail_count;
    if (!a) return b;
    if (fits(u, a, b, 0)) return more_general(u, a, b, 0);
    cel_unify_undo(u, trail);
    return cel_type_of(CEL_DYN);
}
