/* Validates the schemas nested in allOf, anyOf, oneOf and not. They may restrict values, but must not set anything that
 * affects pruning or defaulting. The "skeleton" is the enclosing schema without these four keywords. */
#include "base/mem.h"
#include "kube/validation/rules/rules_crd_schema.h"

/* The keywords that are not allowed inside allOf, anyOf, oneOf or not, and what they must be instead. */
static const struct {
    const char *field, *wanted;
} skeleton_only[] = {
    {.field = "additionalProperties", .wanted = "undefined"},
    {.field = "default", .wanted = "undefined"},
    {.field = "description", .wanted = "empty"},
    {.field = "nullable", .wanted = "false"},
    {.field = "title", .wanted = "empty"},
    {.field = "type", .wanted = "empty"},
    {.field = "x-kubernetes-embedded-resource", .wanted = "false"},
    {.field = "x-kubernetes-int-or-string", .wanted = "false"},
    {.field = "x-kubernetes-list-map-keys", .wanted = "empty"},
    {.field = "x-kubernetes-list-type", .wanted = "undefined"},
    {.field = "x-kubernetes-map-type", .wanted = "undefined"},
    {.field = "x-kubernetes-preserve-unknown-fields", .wanted = "false"},
    {.field = "x-kubernetes-validations", .wanted = "empty"},
};

static const char *const list_keywords[] = {"anyOf", "allOf", "oneOf"};

static bool is_set(const struct checker *c, const char *keyword, struct mp v)
{
    if (v.type <= MP_NIL) return false;
    if (strcmp(keyword, "default") == 0 && !crd_schema_is_lax(c)) return true;
    if (v.type == MP_BOOL) return v.b;
    return (v.type != MP_STR && v.type != MP_ARRAY) || !check_empty(v);
}

static bool is_type_only(struct mp schema, const char *type)
{
    return schema.count == 1 && mp_is(mp_get(schema, "type"), type);
}

/* Returns whether an anyOf is exactly {type: integer} and {type: string}, which spells out x-kubernetes-int-or-string
 * for tools that do not know that extension. It may stand in the skeleton, or in the first schema of its allOf. */
static bool is_int_or_string(struct mp subschemas)
{
    return subschemas.type == MP_ARRAY && subschemas.count == 2 &&
           is_type_only(mp_at(subschemas, 0), "integer") &&
           is_type_only(mp_at(subschemas, 1), "string");
}

enum nesting { NESTING_NONE, NESTING_FIRST_OF_ALL, NESTING_OTHER };

static void nested_schema(struct checker *c, struct mp nested, enum nesting nesting);

/* Checks the schema under a keyword that takes a single one. */
static void nested_single(struct checker *c, struct mp schema, const char *keyword)
{
    struct mp nested = mp_get(schema, keyword);
    if (nested.type != MP_MAP) return;
    size_t mark = path_field(&c->path, str_of(keyword));
    nested_schema(c, nested, NESTING_OTHER);
    path_cut(&c->path, mark);
}

static void nested_subschemas(struct checker *c, struct mp schema, enum nesting nesting)
{
    for (size_t k = 0; k < COUNT_OF(list_keywords); k++) {
        struct str keyword = str_of(list_keywords[k]);
        struct mp list = mp_get_str(schema, keyword);
        if (str_is(keyword, "anyOf") && is_int_or_string(list) &&
            (nesting != NESTING_OTHER || crd_schema_is_lax(c)))
            continue;
        unsigned i = 0;
        for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
            bool is_first = nesting == NESTING_NONE && !i && str_is(keyword, "allOf");
            size_t mark = path_field(&c->path, keyword);
            path_index(&c->path, i);
            nested_schema(c, it.value, is_first ? NESTING_FIRST_OF_ALL : NESTING_OTHER);
            path_cut(&c->path, mark);
        }
    }
    nested_single(c, schema, "not");
}

static void nested_schema(struct checker *c, struct mp nested, enum nesting nesting)
{
    for (size_t i = 0; i < COUNT_OF(skeleton_only); i++) {
        const char *keyword = skeleton_only[i].field;
        if (!is_set(c, keyword, mp_get(nested, keyword))) continue;
        mem_auto char *why = mem_printf("must be %s to be structural", skeleton_only[i].wanted);
        check_forbidden(c, keyword, why);
    }
    if (!crd_schema_is_lax(c)) crd_schema_check_keywords(c, nested);
    mp_each(it, mp_get(nested, "properties")) {
        size_t mark = path_field(&c->path, STR("properties"));
        path_key(&c->path, it.key);
        if (str_is(it.key, "metadata") && !crd_schema_is_lax(c))
            check_forbidden(c, "", "must not be specified in a nested context");
        nested_schema(c, it.value, NESTING_OTHER);
        path_cut(&c->path, mark);
    }
    nested_single(c, nested, "items");
    nested_subschemas(c, nested, nesting);
}

void crd_schema_check_nested(struct checker *c, struct mp schema)
{
    nested_subschemas(c, schema, NESTING_NONE);
}

/* --- fields that only a nested schema names --- */

/* The checker's path follows the skeleton, and `at` follows the nested schema. */
static void complete_schema(struct checker *c, struct buf *at, struct mp nested,
                            const struct structural *skeleton);

static void complete_subschemas(struct checker *c, struct buf *at, struct mp schema,
                                const struct structural *skeleton)
{
    size_t mark = path_field(at, STR("not"));
    complete_schema(c, at, mp_get(schema, "not"), skeleton);
    path_cut(at, mark);
    for (size_t k = 0; k < COUNT_OF(list_keywords); k++) {
        unsigned i = 0;
        mp_each(it, mp_get(schema, list_keywords[k])) {
            path_field(at, str_of(list_keywords[k]));
            path_index(at, i++);
            complete_schema(c, at, it.value, skeleton);
            path_cut(at, mark);
        }
    }
}

static void complete_schema(struct checker *c, struct buf *at, struct mp nested,
                            const struct structural *skeleton)
{
    if (nested.type != MP_MAP) return;
    if (!skeleton) {
        mem_auto char *why = mem_printf("because it is defined in %s", path_text(at));
        check_required(c, "", why);
        return;
    }
    complete_subschemas(c, at, nested, skeleton);
    size_t mark = path_field(&c->path, STR("items")), own = path_field(at, STR("items"));
    complete_schema(c, at, mp_get(nested, "items"), skeleton->items);
    path_cut(&c->path, mark);
    path_cut(at, own);
    mp_each(it, mp_get(nested, "properties")) {
        const struct structural_property *p = structural_property(skeleton, it.key);
        path_field(&c->path, STR("properties"));
        path_key(&c->path, it.key);
        path_field(at, STR("properties"));
        path_key(at, it.key);
        complete_schema(c, at, it.value, p ? p->schema : NULL);
        path_cut(&c->path, mark);
        path_cut(at, own);
    }
}

void crd_schema_check_complete(struct checker *c, struct mp schema, const struct structural *root)
{
    buf_auto struct buf at = BUF_INIT;
    buf_puts(&at, path_text(&c->path));
    complete_subschemas(c, &at, schema, root);
}
