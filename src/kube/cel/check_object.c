/* Type-checks object literals, such as Object.spec{replicas: 3}. The type of a literal has exactly the fields that it
 * sets, and two such types are equal if they have the same name. */
#include "kube/cel/check_internal.h"

#include <stdlib.h>

struct pair {
    struct cel_node *name, *value;
};

static int by_name(const void *a, const void *b)
{
    return str_cmp(((const struct pair *)a)->name->value.s,
                   ((const struct pair *)b)->name->value.s);
}

/* Checks a field of a JSONPatch literal. The fields of other object literals may have any name and value. */
static void check_patch_field(struct checker *c, const struct cel_node *name,
                              const struct cel_type *found)
{
    struct str field = name->value.s;
    struct buf shown buf_auto = BUF_INIT;
    if (str_is(field, "value")) return;
    if (!str_is(field, "op") && !str_is(field, "path") && !str_is(field, "from")) {
        (void)checker_fail(c, name->at, "undefined field '%.*s'", STR_ARGS(field));
        return;
    }
    if (cel_unify(&c->unifier, cel_type_of(CEL_STRING), found)) return;
    cel_type_write(cel_unify_result(&c->unifier, found), &shown);
    (void)checker_fail(c, name->at,
                       "expected type of field '%.*s' is 'string' but provided type is '%s'",
                       STR_ARGS(field), shown.data);
}

const struct cel_type *checker_object(struct checker *c, struct cel_node *n)
{
    struct cel_type *type = arena_new_of(c->memory, struct cel_type);
    struct cel_field *fields = arena_array(c->memory, struct cel_field, n->count / 2 + 1);
    /* The arguments alternate between names and values. */
    struct pair *pairs = (struct pair *)n->args;
    bool is_patch = str_is(n->name, "JSONPatch");
    bool is_known = is_patch || str_is(n->name, "Object") || str_starts(n->name, "Object.");
    if (!c->env->makes_changes || !is_known)
        (void)checker_fail(c, n->at, "undeclared reference to '%.*s' (in container '')",
                           STR_ARGS(n->name));
    if (n->count) qsort(pairs, n->count / 2, sizeof *pairs, by_name);
    for (uint32_t i = 0; i < n->count / 2; i++) {
        struct str name = pairs[i].name->value.s;
        const struct cel_type *found = checker_item(c, pairs[i].value);
        if (i && str_eq(name, fields[i - 1].name))
            (void)checker_fail(c, pairs[i].name->at, "repeated field '%.*s'", STR_ARGS(name));
        if (is_patch) check_patch_field(c, pairs[i].name, found);
        fields[i] = (struct cel_field){name, name, cel_type_of(CEL_DYN)};
    }
    *type = (struct cel_type){.kind = CEL_OBJECT,
                              .name = n->name,
                              .fields = fields,
                              .field_count = n->count / 2,
                              .size_max = UINT64_MAX};
    return type;
}
