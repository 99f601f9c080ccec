/* Checks that the schema of a CRD is structural: every value has a type, and all keywords can be applied field by
 * field. */
#include "kube/validation/rules/rules_crd_schema.h"

#include "base/mem.h"
#include "kube/structural/regex.h"
#include "proto/schema/field_path.h"

static void crd_schema_add(struct crd_schema_walk *w, const char *reason, const char *field,
                           const char *message)
{
    size_t mark = path_field(&w->path, str_of(field));
    causes_add(w->causes, reason, path_text(&w->path), "%s", message);
    path_cut(&w->path, mark);
}

void crd_schema_forbidden(struct crd_schema_walk *w, const char *field, const char *why)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "Forbidden: %s", why);
    crd_schema_add(w, "FieldValueForbidden", field, text.data);
}

void crd_schema_required(struct crd_schema_walk *w, const char *field, const char *why)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "Required value: %s", why);
    crd_schema_add(w, "FieldValueRequired", field, text.data);
}

void crd_schema_invalid(struct crd_schema_walk *w, const char *field, struct mp value,
                        const char *why)
{
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "Invalid value: ");
    causes_put_value(w->causes, value, &text);
    buf_printf(&text, ": %s", why);
    crd_schema_add(w, "FieldValueInvalid", field, text.data);
}

void crd_schema_unsupported(struct crd_schema_walk *w, const char *field, struct mp value,
                            const char *choices)
{
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "Unsupported value: ");
    causes_put_value(w->causes, value, &text);
    buf_printf(&text, ": supported values: %s", choices);
    crd_schema_add(w, "FieldValueNotSupported", field, text.data);
}

/* Rejects the schema keywords that are not allowed at any level. */
static void check_forbidden_fields(struct crd_schema_walk *w, struct mp schema)
{
    static const struct {
        const char *field, *why;
    } fields[] = {
        {.field = "$ref", .why = "$ref is not supported"},
        {.field = "additionalItems", .why = "additionalItems is not supported"},
        {.field = "definitions", .why = "definitions is not supported"},
        {.field = "dependencies", .why = "dependencies is not supported"},
        {.field = "id", .why = "id is not supported"},
        {.field = "patternProperties", .why = "patternProperties is not supported"},
    };
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (mp_get(schema, fields[i].field).type > MP_NIL)
            crd_schema_forbidden(w, fields[i].field, fields[i].why);
    struct mp additional = mp_get(schema, "additionalProperties");
    if (additional.type == MP_BOOL && !additional.b)
        crd_schema_forbidden(w, "additionalProperties",
                             "additionalProperties cannot be set to false");
    if (additional.type > MP_NIL && mp_get(schema, "properties").type == MP_MAP)
        crd_schema_forbidden(w, "additionalProperties",
                             "additionalProperties and properties are mutual exclusive");
    if (mp_bool(mp_get(schema, "uniqueItems"), false))
        crd_schema_forbidden(
            w, "uniqueItems",
            "uniqueItems cannot be set to true since the runtime complexity becomes "
            "quadratic");
    if (mp_get(schema, "items").type == MP_ARRAY)
        crd_schema_forbidden(w, "items", "items must be a schema object and not an array");
}

static void check_pattern(struct crd_schema_walk *w, struct mp pattern)
{
    struct regex *regex;
    struct error err = {0};
    if (pattern.type != MP_STR || !pattern.s.n) return;
    if (regex_compile(pattern.s, &regex, &err)) {
        buf_auto struct buf why = BUF_INIT;
        buf_printf(&why, "must be a valid regular expression, but isn't: %s", err.text);
        crd_schema_invalid(w, "pattern", pattern, why.data);
        return;
    }
    regex_free(regex);
}

static void check_type(struct crd_schema_walk *w, struct mp schema, enum crd_schema_level level)
{
    static const char *const missing[] = {
        [LEVEL_ROOT] = "must not be empty at the root",
        [LEVEL_FIELD] = "must not be empty for specified object fields",
        [LEVEL_ITEM] = "must not be empty for specified array items",
    };
    static const char *const types[] = {"array",  "boolean", "integer",
                                        "number", "object",  "string"};
    struct mp type = mp_get(schema, "type");
    bool int_or_string = mp_bool(mp_get(schema, "x-kubernetes-int-or-string"), false);
    bool preserve_unknown = mp_bool(mp_get(schema, "x-kubernetes-preserve-unknown-fields"), false);
    if (!mp_str(type).n) {
        if (!int_or_string && !preserve_unknown) crd_schema_required(w, "type", missing[level]);
        return;
    }
    bool known = false;
    for (size_t i = 0; i < COUNT_OF(types); i++) known |= mp_is(type, types[i]);
    if (!known)
        crd_schema_unsupported(
            w, "type", type,
            "\"array\", \"boolean\", \"integer\", \"number\", \"object\", \"string\"");
    if (level == LEVEL_ROOT && known && !mp_is(type, "object"))
        crd_schema_invalid(w, "type", type, "must be object at the root");
    if (mp_is(type, "array") && mp_get(schema, "items").type <= MP_NIL)
        crd_schema_required(w, "items", "must be specified");
}

static void check_embedded(struct crd_schema_walk *w, struct mp schema)
{
    struct mp type = mp_get(schema, "type");
    struct mp unknown = mp_get(schema, "x-kubernetes-preserve-unknown-fields");
    if (!mp_bool(unknown, true))
        crd_schema_invalid(w, "x-kubernetes-preserve-unknown-fields", unknown,
                           "must be true or undefined");
    if (!mp_bool(mp_get(schema, "x-kubernetes-embedded-resource"), false)) return;
    if (!mp_is(type, "object"))
        crd_schema_invalid(w, "type", type,
                           "must be object if x-kubernetes-embedded-resource is true");
    if (unknown.type == MP_END && mp_get(schema, "properties").count == 0)
        crd_schema_required(w, "properties",
                            "must not be empty if x-kubernetes-embedded-resource is true without "
                            "x-kubernetes-preserve-unknown-fields");
}

/* Metadata has the same fields in every object, so a schema may restrict only metadata.name and
 * metadata.generateName. */
static void check_metadata_field(struct crd_schema_walk *w, struct mp schema)
{
    struct mp metadata = mp_path(schema, "properties.metadata");
    for (struct mp_iter it = mp_items(mp_get(metadata, "properties")); mp_iter_next(&it);)
        if (!str_is(it.key, "name") && !str_is(it.key, "generateName")) {
            crd_schema_forbidden(
                w, "properties[metadata]",
                "must not specify anything other than name and generateName, but metadata "
                "is implicitly specified");
            return;
        }
}

static void check_schema(struct crd_schema_walk *w, struct mp schema, enum crd_schema_level level);

static void check_nested_fields(struct crd_schema_walk *w, struct mp schema)
{
    struct mp items = mp_get(schema, "items"), additional = mp_get(schema, "additionalProperties");
    size_t mark = path_field(&w->path, STR("properties"));
    for (struct mp_iter it = mp_items(mp_get(schema, "properties")); mp_iter_next(&it);) {
        size_t inner = path_key(&w->path, it.key);
        check_schema(w, it.value, LEVEL_FIELD);
        path_cut(&w->path, inner);
    }
    path_cut(&w->path, mark);
    if (items.type == MP_MAP) {
        mark = path_field(&w->path, STR("items"));
        check_schema(w, items, LEVEL_ITEM);
        path_cut(&w->path, mark);
    }
    if (additional.type == MP_MAP) {
        mark = path_field(&w->path, STR("additionalProperties"));
        check_schema(w, additional, LEVEL_FIELD);
        path_cut(&w->path, mark);
    }
}

static void check_schema(struct crd_schema_walk *w, struct mp schema, enum crd_schema_level level)
{
    check_forbidden_fields(w, schema);
    check_type(w, schema, level);
    check_pattern(w, mp_get(schema, "pattern"));
    check_embedded(w, schema);
    bool is_object =
        level == LEVEL_ROOT || mp_bool(mp_get(schema, "x-kubernetes-embedded-resource"), false);
    if (is_object) check_metadata_field(w, schema);
    if (level == LEVEL_ROOT && mp_bool(mp_get(schema, "nullable"), false))
        crd_schema_forbidden(w, "nullable", "nullable cannot be true at the root");
    crd_schema_check_lists(w, schema);
    crd_schema_check_expressions(w, schema);
    crd_schema_check_nested(w, schema);
    check_nested_fields(w, schema);
    /* A default can be checked only against a valid schema, so defaults are skipped once the walk has found any error
     * other than an invalid default. */
    if (mp_get(schema, "default").type > MP_NIL && w->causes->count == w->default_causes)
        crd_schema_check_default(w, schema);
}

void crd_schema_check(struct mp schema, const char *path, struct causes *causes)
{
    struct causes found = {0};
    struct crd_schema_walk w = {.causes = &found};
    buf_puts(&w.path, path);
    check_schema(&w, schema, LEVEL_ROOT);
    for (size_t i = 0; i < found.count; i++)
        causes_add(causes, found.items[i].reason, found.items[i].field, "%s",
                   found.items[i].message);
    causes_free(&found);
    buf_free(&w.path);
}
