/* Checks that the schema of a CRD is structural: every value has a type, and all keywords can be applied field by
 * field. */
#include "kube/validation/rules/rules_crd_schema.h"

#include "base/mem.h"
#include "kube/structural/regex.h"

#define EMBEDDED      "x-kubernetes-embedded-resource"
#define INT_OR_STRING "x-kubernetes-int-or-string"
#define PRESERVES     "x-kubernetes-preserve-unknown-fields"

/* Where a schema is within the whole one. */
struct place {
    enum { LEVEL_ROOT, LEVEL_FIELD, LEVEL_ITEM } level;
    bool is_in_meta; /* It is, or is within, the apiVersion, kind or metadata of an object. */
    const char *no_defaults; /* The reason why it may have no default, or NULL. */
};

void crd_schema_report(struct checker *c, const struct causes *found)
{
    buf_clear(&c->quoted);
    for (size_t i = 0; i < found->count; i++) {
        const struct cause *one = &found->items[i];
        check_add(c, one->reason, strcmp(one->field, "<nil>") ? one->field : "default", "%s",
                  one->message);
    }
}

void crd_schema_need_type(struct checker *c, struct mp schema, const char *type, const char *why)
{
    struct mp given = mp_get(schema, "type");
    if (!mp_str(given).n)
        check_required(c, "type", why);
    else if (!mp_is(given, type))
        check_invalid(c, "type", given, why);
}

static void check_pattern(struct checker *c, struct mp pattern)
{
    struct regex *regex;
    struct error err = {0};
    if (!mp_str(pattern).n) return;
    if (regex_compile(pattern.s, &regex, &err)) {
        mem_auto char *why =
            mem_printf("must be a valid regular expression, but isn't: %s", err.text);
        check_invalid(c, "pattern", pattern, why);
        return;
    }
    regex_free(regex);
}

void crd_schema_check_keywords(struct checker *c, struct mp schema)
{
    static const struct {
        const char *field;
        bool may_be_empty;
    } unsupported[] = {
        {.field = "$ref"},
        {.field = "additionalItems"},
        {.field = "definitions", .may_be_empty = true},
        {.field = "dependencies"},
        {.field = "id", .may_be_empty = true},
        {.field = "patternProperties", .may_be_empty = true},
    };
    for (size_t i = 0; i < COUNT_OF(unsupported); i++) {
        struct mp given = mp_get(schema, unsupported[i].field);
        if (given.type <= MP_NIL || (unsupported[i].may_be_empty && check_empty(given))) continue;
        mem_auto char *why = mem_printf("%s is not supported", unsupported[i].field);
        check_forbidden(c, unsupported[i].field, why);
    }
    if (mp_str(mp_get(schema, "$schema")).n && !crd_schema_is_lax(c))
        check_forbidden(c, "$schema", "$schema is not supported");
    struct mp additional = mp_get(schema, "additionalProperties"), items = mp_get(schema, "items");
    if (additional.type > MP_NIL && !mp_bool(additional, false) &&
        !check_empty(mp_get(schema, "properties")))
        check_forbidden(c, "additionalProperties",
                        "additionalProperties and properties are mutual exclusive");
    if (mp_bool(mp_get(schema, "uniqueItems"), false))
        check_forbidden(
            c, "uniqueItems",
            "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
    if (items.type == MP_ARRAY && items.count)
        check_forbidden(c, "items", "items must be a schema object and not an array");
    if (!mp_bool(mp_get(schema, PRESERVES), true))
        check_invalid(c, PRESERVES, mp_get(schema, PRESERVES), "must be true or undefined");
    check_pattern(c, mp_get(schema, "pattern"));
}

static void check_type(struct checker *c, struct mp schema, struct place at)
{
    static const char *const missing[] = {
        [LEVEL_ROOT] = "must not be empty at the root",
        [LEVEL_FIELD] = "must not be empty for specified object fields",
        [LEVEL_ITEM] = "must not be empty for specified array items",
    };
    static const char *const types[] = {"array",  "boolean", "integer", "number",
                                        "object", "string",  NULL};
    struct mp type = mp_get(schema, "type"), items = mp_get(schema, "items");
    if (mp_bool(mp_get(schema, EMBEDDED), false))
        crd_schema_need_type(c, schema, "object", "must be object if " EMBEDDED " is true");
    else if (!mp_str(type).n && !mp_bool(mp_get(schema, INT_OR_STRING), false) &&
             !mp_bool(mp_get(schema, PRESERVES), false))
        check_required(c, "type", missing[at.level]);
    if (!mp_str(type).n) return;
    if (!check_among(type.s, types)) check_unsupported(c, "type", type.s, types);
    if (mp_is(type, "null"))
        check_forbidden(c, "type", "type cannot be set to null, use nullable as an alternative");
    if (at.level == LEVEL_ROOT && !mp_is(type, "object"))
        check_invalid(c, "type", type, "must be object at the root");
    if (mp_is(type, "array") && items.type != MP_MAP && check_empty(items))
        check_required(c, "items", "must be specified");
}

/* Returns whether a keyword of the root's metadata says nothing, or is one that may be there. */
static bool is_allowed_in_metadata(struct str keyword, struct mp value)
{
    static const char *const allowed[] = {"type", "default", "properties", NULL};
    if (check_among(keyword, allowed) || value.type == MP_NIL) return true;
    if (value.type == MP_BOOL) return !value.b && !str_is(keyword, "additionalProperties");
    return (value.type == MP_STR || value.type == MP_ARRAY) && check_empty(value);
}

/* Metadata has the same fields in every object, so the root may restrict only metadata.name and
 * metadata.generateName. */
static void check_root_metadata_schema(struct checker *c, struct mp metadata)
{
    bool good = true;
    mp_each(it, mp_get(metadata, "properties"))
        good &= str_is(it.key, "name") || str_is(it.key, "generateName");
    for (struct mp_iter it = mp_items(metadata); !crd_schema_is_lax(c) && mp_iter_next(&it);)
        good &= is_allowed_in_metadata(it.key, it.value);
    if (!good)
        check_forbidden(c, "properties[metadata]",
                        "must not specify anything other than name and generateName, but metadata "
                        "is implicitly specified");
}

static const struct {
    const char *name, *type, *no_defaults;
} object_fields[] = {
    {.name = "apiVersion", .type = "string", .no_defaults = "in top-level apiVersion"},
    {.name = "kind", .type = "string", .no_defaults = "in top-level kind"},
    {.name = "metadata", .type = "object", .no_defaults = "in top-level metadata"},
};

/* Checks the schema of a whole object, which is the root or an embedded resource. */
static void check_object(struct checker *c, struct mp schema, bool is_root, bool is_embedded)
{
    struct mp properties = mp_get(schema, "properties");
    if (is_root) check_root_metadata_schema(c, mp_get(properties, "metadata"));
    if (is_root && mp_bool(mp_get(schema, "nullable"), false))
        check_forbidden(c, "nullable", "nullable cannot be true at the root");
    if (is_embedded && !mp_bool(mp_get(schema, PRESERVES), false) && check_empty(properties))
        check_required(c, "properties",
                       "must not be empty if " EMBEDDED " is true without " PRESERVES);
    if (crd_schema_is_lax(c)) return;
    if (mp_get(schema, "additionalProperties").type > MP_NIL)
        check_forbidden(c, "additionalProperties",
                        is_root ? "must not be used at the root"
                                : "must not be used if " EMBEDDED " is set");
    for (size_t i = 0; i < COUNT_OF(object_fields); i++) {
        struct mp field = mp_get(properties, object_fields[i].name), type = mp_get(field, "type");
        if (field.type != MP_MAP || mp_is(type, object_fields[i].type)) continue;
        mem_auto char *sub = mem_printf("properties[%s].type", object_fields[i].name);
        mem_auto char *why = mem_printf("must be %s", object_fields[i].type);
        check_invalid(c, sub, type, why);
    }
}

/* Checks for keywords that contradict each other, or the place of the schema. */
static void check_conflicts(struct checker *c, struct mp schema, struct place at)
{
    static const char *const not_with_scalars[] = {PRESERVES, EMBEDDED};
    bool is_scalar = mp_bool(mp_get(schema, INT_OR_STRING), false);
    for (size_t i = 0; is_scalar && i < COUNT_OF(not_with_scalars); i++) {
        struct mp given = mp_get(schema, not_with_scalars[i]);
        if (mp_bool(given, false))
            check_invalid(c, not_with_scalars[i], given,
                          "must be false if " INT_OR_STRING " is true");
    }
    if (at.is_in_meta && mp_bool(mp_get(schema, EMBEDDED), false))
        check_forbidden(c, EMBEDDED, "must not be used inside of resource meta");
    if (!at.no_defaults || mp_get(schema, "default").type <= MP_NIL) return;
    mem_auto char *why = mem_printf("must not be set %s", at.no_defaults);
    check_forbidden(c, "default", why);
}

static void check_schema(struct checker *c, struct mp schema, struct place at);

static void check_parts(struct checker *c, struct mp schema, struct place at, bool is_object)
{
    struct mp items = mp_get(schema, "items"), additional = mp_get(schema, "additionalProperties");
    size_t mark = path_field(&c->path, STR("properties"));
    mp_each(it, mp_get(schema, "properties")) {
        struct place below = {LEVEL_FIELD, at.is_in_meta, at.no_defaults};
        for (size_t i = 0; is_object && i < COUNT_OF(object_fields); i++) {
            if (!str_is(it.key, object_fields[i].name)) continue;
            below.is_in_meta = true;
            if (at.level == LEVEL_ROOT) below.no_defaults = object_fields[i].no_defaults;
        }
        size_t inner = path_key(&c->path, it.key);
        check_schema(c, it.value, below);
        path_cut(&c->path, inner);
    }
    path_cut(&c->path, mark);
    if (items.type == MP_MAP) {
        path_field(&c->path, STR("items"));
        check_schema(c, items, (struct place){LEVEL_ITEM, at.is_in_meta, at.no_defaults});
        path_cut(&c->path, mark);
    }
    if (additional.type == MP_MAP) {
        if (at.is_in_meta)
            at.no_defaults = "inside additionalProperties applying to object metadata";
        path_field(&c->path, STR("additionalProperties"));
        check_schema(c, additional, (struct place){LEVEL_FIELD, at.is_in_meta, at.no_defaults});
        path_cut(&c->path, mark);
    }
}

static void check_schema(struct checker *c, struct mp schema, struct place at)
{
    bool is_root = at.level == LEVEL_ROOT, is_embedded = mp_bool(mp_get(schema, EMBEDDED), false);
    crd_schema_check_keywords(c, schema);
    check_type(c, schema, at);
    if (is_root || is_embedded) check_object(c, schema, is_root, is_embedded);
    if (!crd_schema_is_lax(c)) check_conflicts(c, schema, at);
    crd_schema_check_lists(c, schema);
    crd_schema_check_expressions(c, schema);
    crd_schema_check_nested(c, schema);
    check_parts(c, schema, at, is_root || is_embedded);
}

const struct structural *crd_schema_check(struct checker *c, struct mp schema, struct arena *memory)
{
    const struct structural *s;
    struct error err = {0};
    size_t before = c->causes->count;
    check_schema(c, schema, (struct place){.level = LEVEL_ROOT});
    if (structural_compile(memory, schema, &s, &err)) {
        if (c->causes->count == before) check_invalid_str(c, "", STR(""), err.text);
        return NULL;
    }
    if (!crd_schema_is_lax(c)) crd_schema_check_complete(c, schema, s);
    /* A default can be checked only against a valid schema. */
    if (c->causes->count == before) crd_schema_check_defaults(c, s);
    return c->causes->count == before ? s : NULL;
}
