/* Validation rules for the versions of a CustomResourceDefinition: schemas, subresources and printer columns. */
#include "base/arena.h"
#include "base/mem.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/jsonpath.h"
#include "kube/validation/checker.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "proto/object/named.h"

enum { VERSIONS_MAX = 100, COLUMNS_MAX = 200, WARNING_MAX = 256, SELECTABLE_MAX = 8 };

static void version_scale(struct checker *c, const char *at, struct mp scale)
{
    static const struct {
        const char *field, *below;
        bool required;
    } paths[] = {{.field = "specReplicasPath", .below = ".spec.", .required = true},
                 {.field = "statusReplicasPath", .below = ".status.", .required = true},
                 {.field = "labelSelectorPath", .below = ".s"}};
    if (scale.type != MP_MAP) return;
    for (size_t i = 0; i < COUNT_OF(paths); i++) {
        struct mp value = mp_get(scale, paths[i].field);
        mem_auto char *field = mem_printf("%s.subresources.scale.%s", at, paths[i].field);
        struct str s = mp_str(value);
        if (!s.n) {
            if (paths[i].required) check_required(c, field, NULL);
            continue;
        }
        bool selector = str_starts(s, ".spec.") || str_starts(s, ".status.");
        bool good = paths[i].required ? str_starts(s, paths[i].below) : selector;
        mem_auto char *why =
            mem_printf("should be a json path under %s", i == 0   ? ".spec"
                                                         : i == 1 ? ".status"
                                                                  : "either .spec or .status");
        if (!good)
            check_invalid(c, field, value,
                          s.p[0] == '.' ? why : "must be a simple json path starting with .");
    }
}

static void version_column(struct checker *c, const char *at, struct mp column)
{
    static const char *const types[] = {"boolean", "date", "integer", "number", "string", NULL};
    static const char *const required[] = {"name", "type", "jsonPath"};
    for (size_t i = 0; i < COUNT_OF(required); i++) {
        mem_auto char *field = mem_printf("%s.%s", at, required[i]);
        if (!mp_str(mp_get(column, required[i])).n) check_required(c, field, NULL);
    }
    struct mp type = mp_get(column, "type"), path = mp_get(column, "jsonPath");
    mem_auto char *in_type = mem_printf("%s.type", at), *in_path = mem_printf("%s.jsonPath", at);
    if (mp_str(type).n && !check_among(mp_str(type), types))
        check_unsupported(c, in_type, mp_str(type), types);
    static const char *const formats[] = {"byte",  "date",  "date-time", "double", "float",
                                          "int32", "int64", "password",  NULL};
    struct mp format = mp_get(column, "format");
    mem_auto char *in_format = mem_printf("%s.format", at);
    if (mp_str(format).n && !check_among(mp_str(format), formats))
        check_invalid(c, in_format, format,
                      "must be one of byte,date,date-time,double,float,int32,int64,password");
    if (mp_str(path).n && path.s.p[0] != '.')
        check_invalid(c, in_path, path, "must be a simple json path starting with .");
}

static void version_columns(struct checker *c, const char *at, struct mp list)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        mem_auto char *field = mem_printf("%s.additionalPrinterColumns[%u]", at, i);
        version_column(c, field, it.value);
    }
    mem_auto char *field = mem_printf("%s.additionalPrinterColumns", at);
    if (i > COLUMNS_MAX) check_forbidden(c, field, "must not have more than 200 columns");
}

/* Returns the schema that the named version had before the update, or MP_END if there was none. */
static struct mp version_old_schema(struct mp old_versions, struct str name)
{
    return mp_path(named_item(old_versions, name), "schema.openAPIV3Schema");
}

/* Compiles the CEL rules of a schema, and checks the schema's defaults against them. Expressions that the stored CRD
 * already has are exempt from the restrictions on new ones, so that a CRD stays valid when the server becomes
 * stricter. */
static void version_rules(struct checker *c, struct mp schema, const struct structural *s,
                          struct arena *memory, bool is_changed, struct mp old_versions)
{
    struct map stored = {0};
    struct causes ignored = {0}, of_defaults = {0};
    const struct cel_rules_options terms = {CEL_VERSION_NEW, true, &stored};
    cel_rules_collect_expressions(old_versions, &stored);
    size_t before = c->causes->count;
    const struct cel_rules *rules = cel_rules_compile(
        memory, schema, s, &terms, path_text(&c->path), is_changed ? c->causes : &ignored);
    if (rules && c->causes->count == before) cel_rules_check_defaults(rules, false, &of_defaults);
    /* Earlier versions checked a default together with the defaults of its fields. */
    if (of_defaults.count && crd_schema_is_lax(c)) {
        causes_cut(&of_defaults, 0);
        cel_rules_check_defaults(rules, true, &of_defaults);
    }
    crd_schema_report(c, &of_defaults);
    causes_free(&of_defaults);
    causes_free(&ignored);
    map_free(&stored);
}

static void version_schema(struct checker *c, const char *at, struct mp version,
                           struct mp old_versions)
{
    struct mp schema = mp_path(version, "schema.openAPIV3Schema");
    struct mp old = version_old_schema(old_versions, mp_str(mp_get(version, "name")));
    bool is_changed = old.type != MP_MAP || !mp_same(schema, old);
    struct arena *memory = arena_new();
    const struct structural *s = NULL;
    size_t mark = c->path.len;
    buf_printf(&c->path, "%s.schema.openAPIV3Schema", at);
    if (schema.type != MP_MAP)
        check_required(c, "", "schemas are required");
    else
        s = crd_schema_check(c, schema, memory);
    /* The ratchet must see the errors of the stored defaults to excuse them. */
    if (s && (is_changed || c->ratchet))
        version_rules(c, schema, s, memory, is_changed, old_versions);
    path_cut(&c->path, mark);
    arena_free(memory);
}

/* With a status subresource, Kubernetes validates the status against the status part of the schema alone. The root of
 * the schema therefore cannot have keywords that apply to the whole object. */
static void version_check_root(struct checker *c, const char *at, struct mp schema)
{
    static const char *const keywords[] = {"additionalProperties",
                                           "allOf",
                                           "anyOf",
                                           "default",
                                           "enum",
                                           "maxProperties",
                                           "minProperties",
                                           "not",
                                           "nullable",
                                           "oneOf",
                                           "x-kubernetes-embedded-resource",
                                           "x-kubernetes-int-or-string",
                                           "x-kubernetes-map-type"};
    mem_auto char *field = mem_printf("%s.schema.openAPIV3Schema", at);
    for (size_t i = 0; i < COUNT_OF(keywords); i++) {
        if (check_empty(mp_get(schema, keywords[i]))) continue;
        check_invalid(c, field, schema,
                      "only [Description Type Format Title Maximum ExclusiveMaximum Minimum "
                      "ExclusiveMinimum MaxLength MinLength Pattern MaxItems MinItems UniqueItems "
                      "MultipleOf Required Items Properties ExternalDocs Example "
                      "XPreserveUnknownFields XValidations] fields are allowed at the root of the "
                      "schema if the "
                      "status subresource is enabled");
        return;
    }
}

static void version_warning(struct checker *c, const char *at, struct mp version)
{
    struct mp text = mp_get(version, "deprecationWarning");
    mem_auto char *field = mem_printf("%s.deprecationWarning", at);
    if (text.type != MP_STR) return;
    if (!mp_bool(mp_get(version, "deprecated"), false))
        check_invalid(c, field, text, "can only be set for deprecated versions");
    if (!text.s.n || text.s.n > WARNING_MAX)
        check_invalid(c, field, text, "must be between 1 and 256 bytes long");
    bool is_printable = true;
    for (size_t i = 0; i < text.s.n; i++)
        is_printable &= (unsigned char)text.s.p[i] >= ' ' && text.s.p[i] != 0x7f;
    if (!is_printable && !crd_schema_is_lax(c))
        check_invalid(c, field, text, "must only contain printable UTF-8 characters");
}

/* Returns the schema of the field at a path such as ".spec.color", or MP_END if there is no such field. */
static struct mp version_field_schema(struct mp schema, struct str path)
{
    struct str name;
    if (path.n < 2 || path.p[0] != '.') return (struct mp){0};
    path = (struct str){path.p + 1, path.n - 1};
    while (str_split(&path, '.', &name)) {
        struct mp properties = mp_get(schema, "properties");
        bool is_map = properties.type != MP_MAP && name.n && !memchr(name.p, '[', name.n);
        schema = is_map ? mp_get(schema, "additionalProperties") : mp_get_str(properties, name);
    }
    return schema;
}

static void version_selectable(struct checker *c, const char *at, struct mp version)
{
    unsigned i = 0;
    struct mp list = mp_get(version, "selectableFields");
    mem_auto char *all = mem_printf("%s.selectableFields", at);
    for (struct mp_iter it = mp_items(list); i < SELECTABLE_MAX && mp_iter_next(&it); i++) {
        struct mp path = mp_get(it.value, "jsonPath");
        struct mp schema =
            version_field_schema(mp_path(version, "schema.openAPIV3Schema"), mp_str(path));
        struct mp type = mp_get(schema, "type");
        mem_auto char *field = mem_printf("%s[%u].jsonPath", all, i);
        if (!mp_str(path).n)
            check_required(c, field, NULL);
        else if (str_starts(path.s, ".metadata."))
            check_invalid(c, field, path, "must not point to fields in metadata");
        else if (schema.type != MP_MAP)
            check_invalid(c, field, path, "is an invalid path: does not refer to a valid field");
        else if (!mp_is(type, "string") && !mp_is(type, "boolean") && !mp_is(type, "integer"))
            check_invalid(c, field, path,
                          "must point to a field of type string, boolean or integer. Enum string "
                          "fields and strings with formats are allowed.");
    }
    if (list.type != MP_ARRAY) return;
    if (list.count > SELECTABLE_MAX)
        check_add(c, "FieldValueTooMany", all, "Too many: %u: must have at most %d items",
                  list.count, SELECTABLE_MAX);
    else
        check_unique(c, all, list, "jsonPath");
}

static void version_check(struct checker *c, const char *at, struct mp version,
                          struct mp old_versions)
{
    struct str name = mp_str(mp_get(version, "name"));
    const char *wrong = name_check_dns_1035(name);
    mem_auto char *field = mem_printf("%s.name", at);
    if (!name.n)
        check_required(c, field, NULL);
    else if (wrong)
        check_invalid_str(c, field, name, wrong);
    version_schema(c, at, version, old_versions);
    if (mp_path(version, "subresources.status").type == MP_MAP)
        version_check_root(c, at, mp_path(version, "schema.openAPIV3Schema"));
    version_scale(c, at, mp_path(version, "subresources.scale"));
    version_columns(c, at, mp_get(version, "additionalPrinterColumns"));
    version_selectable(c, at, version);
    version_warning(c, at, version);
}

static bool versions_differ(struct mp list)
{
    mp_each(a, list)
        for (struct mp_iter b = a; mp_iter_next(&b);)
            if (str_eq(mp_str(mp_get(a.value, "name")), mp_str(mp_get(b.value, "name"))))
                return false;
    return true;
}

static bool versions_share(struct mp list, const char *field)
{
    struct mp first = mp_get(mp_at(list, 0), field);
    mp_each(it, list)
        if (!mp_same(first, mp_get(it.value, field))) return false;
    return first.type != MP_END;
}

/* Appends the text with `name` in place of each occurrence of `place`. */
static void put_renamed(const char *text, const char *place, const char *name, struct buf *out)
{
    for (const char *at; (at = strstr(text, place)); text = at + strlen(place))
        buf_printf(out, "%.*s%s", (int)(at - text), text, name);
    buf_puts(out, text);
}

/* Kubernetes reports the errors in a part that all versions share only once, under the name that the part has in
 * v1beta1. The causes from `first` on are renamed afterwards, so that the ratchet sees paths that do not depend on
 * other versions. */
static void versions_merge_causes(struct causes *causes, size_t first, const char *field,
                                  const char *name)
{
    struct causes kept = {0};
    for (size_t i = first; i < causes->count; i++) {
        const struct cause *one = &causes->items[i];
        const char *end = strchr(one->field, ']');
        mem_auto char *place =
            mem_printf("%.*s.%s", end ? (int)(end + 1 - one->field) : 0, one->field, field);
        buf_auto struct buf path = BUF_INIT, message = BUF_INIT;
        put_renamed(one->field, place, end ? name : place, &path);
        put_renamed(one->message, place, end ? name : place, &message);
        bool is_new = true;
        for (size_t k = 0; k < kept.count; k++)
            is_new &= strcmp(kept.items[k].field, path.data) != 0 ||
                      strcmp(kept.items[k].message, message.data) != 0;
        if (is_new) causes_add(&kept, one->reason, path.data, "%s", message.data);
    }
    causes_cut(causes, first);
    for (size_t i = 0; i < kept.count; i++)
        causes_add(causes, kept.items[i].reason, kept.items[i].field, "%s", kept.items[i].message);
    causes_free(&kept);
}

check_fn check_crd_versions;
void check_crd_versions(struct checker *c, const struct check_scope *at)
{
    struct mp list = at->value, old = mp_get(at->old, "versions");
    unsigned i = 0, stored = 0;
    size_t first = c->causes->count, mark = path_field(&c->path, STR("versions"));
    if (list.type == MP_ARRAY && list.count > VERSIONS_MAX)
        check_forbidden(c, "", "must not have more than 100 versions");
    for (struct mp_iter it = mp_items(list); i < VERSIONS_MAX && mp_iter_next(&it); i++) {
        mem_auto char *index = mem_printf("[%u]", i);
        version_check(c, index, it.value, old);
        stored += mp_bool(mp_get(it.value, "storage"), false);
    }
    static const struct {
        const char *field, *name;
    } shared[] = {{.field = "schema", .name = "spec.validation"},
                  {.field = "subresources", .name = "spec.subresources"},
                  {.field = "additionalPrinterColumns", .name = "spec.additionalPrinterColumns"},
                  {.field = "selectableFields", .name = "spec.selectableFields"}};
    for (size_t k = 0; k < COUNT_OF(shared) && c->causes->count > first; k++)
        if (versions_share(list, shared[k].field))
            versions_merge_causes(c->causes, first, shared[k].field, shared[k].name);
    if (!i)
        check_required(c, "", "must have at least one version");
    else if (stored != 1)
        check_invalid(c, "", list, "must have exactly one version marked as storage version");
    if (i && list.count <= VERSIONS_MAX && !versions_differ(list))
        check_invalid(c, "", list, "must contain unique version names");
    path_cut(&c->path, mark);
}
