/* Validates the schemas nested in allOf, anyOf, oneOf and not. They may restrict values, but must not set anything that
 * affects pruning or defaulting. The "skeleton" is the enclosing schema without these four keywords. */
#include "base/mem.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "proto/schema/field_path.h"

/* The keywords that are not allowed inside allOf, anyOf, oneOf or not. */
static const struct {
    const char *field, *why;
} skeleton_only[] = {
    {.field = "additionalProperties", .why = "must be undefined to be structural"},
    {.field = "default", .why = "must be undefined to be structural"},
    {.field = "description", .why = "must be empty to be structural"},
    {.field = "nullable", .why = "must be false to be structural"},
    {.field = "title", .why = "must be empty to be structural"},
    {.field = "type", .why = "must be empty to be structural"},
    {.field = "x-kubernetes-embedded-resource", .why = "must be false to be structural"},
    {.field = "x-kubernetes-int-or-string", .why = "must be false to be structural"},
    {.field = "x-kubernetes-list-map-keys", .why = "must be empty to be structural"},
    {.field = "x-kubernetes-list-type", .why = "must be undefined to be structural"},
    {.field = "x-kubernetes-map-type", .why = "must be undefined to be structural"},
    {.field = "x-kubernetes-preserve-unknown-fields", .why = "must be false to be structural"},
    {.field = "x-kubernetes-validations", .why = "must be empty to be structural"},
};

static bool is_set(struct mp v)
{
    if (v.type == MP_BOOL) return v.b;
    if (v.type == MP_STR) return v.s.n > 0;
    return v.type > MP_NIL;
}

/* Returns whether the schema is exactly {type: TYPE}. A schema with x-kubernetes-int-or-string may list {type: integer}
 * and {type: string} in anyOf, for tools that do not know that extension. */
static bool is_type_only(struct mp schema, const char *type)
{
    return schema.count == 1 && mp_is(mp_get(schema, "type"), type);
}

static bool is_int_or_string(struct mp subschemas)
{
    return subschemas.type == MP_ARRAY && subschemas.count == 2 &&
           is_type_only(mp_at(subschemas, 0), "integer") &&
           is_type_only(mp_at(subschemas, 1), "string");
}

static void nested_schema(struct crd_schema_walk *w, struct mp nested, struct mp skeleton);

/* Every property that a nested schema restricts must also be defined in the skeleton, that is, outside of allOf, anyOf,
 * oneOf and not. */
static void nested_properties(struct crd_schema_walk *w, struct mp nested, struct mp skeleton)
{
    size_t mark = path_field(&w->path, STR("properties"));
    for (struct mp_iter it = mp_items(mp_get(nested, "properties")); mp_iter_next(&it);) {
        size_t inner = path_key(&w->path, it.key);
        struct mp named = mp_get_str(mp_get(skeleton, "properties"), it.key);
        if (named.type != MP_MAP) named = mp_get(skeleton, "additionalProperties");
        if (named.type != MP_MAP && !mp_bool(named, false))
            causes_add(w->causes, "FieldValueRequired", path_text(&w->path),
                       "Required value: because it is not defined outside of allOf, anyOf, oneOf "
                       "and not");
        else
            nested_schema(w, it.value, named);
        path_cut(&w->path, inner);
    }
    path_cut(&w->path, mark);
}

static void nested_list(struct crd_schema_walk *w, const char *field, struct mp list,
                        struct mp skeleton)
{
    unsigned i = 0;
    size_t mark = path_field(&w->path, str_of(field));
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        size_t inner = path_index(&w->path, i);
        nested_schema(w, it.value, skeleton);
        path_cut(&w->path, inner);
    }
    path_cut(&w->path, mark);
}

static void nested_subschemas(struct crd_schema_walk *w, struct mp schema, struct mp skeleton)
{
    bool int_or_string = mp_bool(mp_get(skeleton, "x-kubernetes-int-or-string"), false);
    struct mp any = mp_get(schema, "anyOf"), all = mp_get(schema, "allOf");
    struct mp not = mp_get(schema, "not");
    if (!int_or_string || !is_int_or_string(any)) nested_list(w, "anyOf", any, skeleton);
    nested_list(w, "allOf", all, skeleton);
    nested_list(w, "oneOf", mp_get(schema, "oneOf"), skeleton);
    if (not .type != MP_MAP) return;
    size_t mark = path_field(&w->path, STR("not"));
    nested_schema(w, not, skeleton);
    path_cut(&w->path, mark);
}

/* Charges the size of the skeleton to the search budget. Once the budget is used up, it reports one error and returns
 * false. Each nested schema searches the skeleton for its fields, so validating a large schema could otherwise take
 * very long. */
static bool nested_is_affordable(struct crd_schema_walk *w, struct mp skeleton)
{
    enum { BYTES_MAX = 64 * 1024 * 1024 };
    if (w->bytes_searched > BYTES_MAX) return false;
    w->bytes_searched += skeleton.raw.n;
    if (w->bytes_searched > BYTES_MAX)
        causes_add(w->causes, "FieldValueForbidden", path_text(&w->path),
                   "Forbidden: the schema has too many nested restrictions");
    return w->bytes_searched <= BYTES_MAX;
}

static void nested_schema(struct crd_schema_walk *w, struct mp nested, struct mp skeleton)
{
    if (!nested_is_affordable(w, skeleton)) return;
    for (size_t i = 0; i < COUNT_OF(skeleton_only); i++)
        if (is_set(mp_get(nested, skeleton_only[i].field)))
            crd_schema_forbidden(w, skeleton_only[i].field, skeleton_only[i].why);
    nested_properties(w, nested, skeleton);
    struct mp items = mp_get(nested, "items"), named = mp_get(skeleton, "items");
    if (items.type == MP_MAP) {
        size_t mark = path_field(&w->path, STR("items"));
        nested_schema(w, items, named);
        path_cut(&w->path, mark);
    }
    nested_subschemas(w, nested, skeleton);
}

void crd_schema_check_nested(struct crd_schema_walk *w, struct mp schema)
{
    nested_subschemas(w, schema, schema);
}
