/* Compiles one version of a CRD: its kind, schema, subresources and printer columns. */
#include "base/arena.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/definition_internal.h"
#include "kube/crd/definition_type.h"
#include "kube/crd/jsonpath.h"
#include "proto/scalar/names.h"

enum { COLUMNS_MAX = 200 };

const char *build_text(struct definition_builder *b, struct mp v, const char *otherwise)
{
    struct str s = mp_str(v);
    return s.n ? arena_text(b->d->memory, s) : otherwise;
}

static const char *build_concat(struct definition_builder *b, const char *first, const char *second)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "%s%s", first, second);
    return arena_text(b->d->memory, buf_str(&text));
}

static const char *const *build_texts(struct definition_builder *b, struct mp list)
{
    size_t n = 0;
    const char **texts =
        arena_array(b->d->memory, const char *, (list.type == MP_ARRAY ? list.count : 0) + 1);
    for (struct mp_iter it = mp_items(list); !it.map && mp_iter_next(&it);)
        if (mp_str(it.value).n) texts[n++] = build_text(b, it.value, "");
    return texts;
}

/* ---- columns */

static void add_column(struct definition_builder *b, struct definition_version *v,
                       struct column *columns, const struct jsonpath **cells, struct column c,
                       struct str path)
{
    const struct jsonpath *cell = NULL;
    columns[v->kind.column_count] = c;
    /* An invalid path leaves the cell empty. */
    if (path.n && jsonpath_compile(b->d->memory, path, &cell, NULL)) cell = NULL;
    cells[v->kind.column_count++] = cell;
}

static void build_columns(struct definition_builder *b, struct definition_version *v,
                          struct mp list)
{
    uint32_t count = list.type == MP_ARRAY ? list.count : 0;
    if (count > COLUMNS_MAX) count = COLUMNS_MAX;
    struct column *columns = arena_array(b->d->memory, struct column, count + 2);
    const struct jsonpath **cells = arena_array(b->d->memory, const struct jsonpath *, count + 2);
    v->kind.columns = columns;
    v->cells = cells;
    add_column(b, v, columns, cells,
               (struct column){"Name", "string", "name", "The object's name", 0}, (struct str){0});
    for (struct mp_iter it = mp_items(list); count && mp_iter_next(&it); count--) {
        int64_t priority = mp_i64(mp_get(it.value, "priority"), 0);
        const char *path = build_text(b, mp_get(it.value, "jsonPath"), "");
        const char *generic =
            build_concat(b, "Custom resource definition column (in JSONPath format): ", path);
        struct column c = {
            .name = build_text(b, mp_get(it.value, "name"), ""),
            .type = build_text(b, mp_get(it.value, "type"), "string"),
            .format = build_text(b, mp_get(it.value, "format"), ""),
            .description = build_text(b, mp_get(it.value, "description"), generic),
            .priority = (uint8_t)(priority < 0           ? 0
                                  : priority > UINT8_MAX ? UINT8_MAX
                                                         : priority),
        };
        add_column(b, v, columns, cells, c, str_of(path));
    }
    if (v->kind.column_count == 1)
        add_column(b, v, columns, cells,
                   (struct column){"Age", "date", "", "Time since the object was created", 0},
                   STR(".metadata.creationTimestamp"));
}

/* ---- subresources */

static const char *build_path(struct definition_builder *b, struct mp path)
{
    struct str s = mp_str(path);
    if (s.n < 2 || s.p[0] != '.') return NULL;
    return arena_text(b->d->memory, (struct str){s.p + 1, s.n - 1});
}

static void build_subresources(struct definition_builder *b, struct definition_version *v,
                               struct mp given)
{
    struct mp status = mp_get(given, "status"), scale = mp_get(given, "scale");
    struct subresource *subs = arena_array(b->d->memory, struct subresource, 2);
    uint32_t verbs = VERB_GET | VERB_PATCH | VERB_UPDATE;
    v->kind.subresources = subs;
    v->scale = (struct definition_scale){
        .spec_replicas = build_path(b, mp_get(scale, "specReplicasPath")),
        .status_replicas = build_path(b, mp_get(scale, "statusReplicasPath")),
        .selector = build_path(b, mp_get(scale, "labelSelectorPath")),
    };
    v->has_scale = v->scale.spec_replicas && v->scale.status_replicas;
    v->kind.has_status = status.type == MP_MAP;
    if (v->kind.has_status)
        subs[v->kind.subresource_count++] = (struct subresource){
            "status", "", "", v->kind.kind, verbs, v->served.type, TARGET_STATUS, false};
    if (v->has_scale)
        subs[v->kind.subresource_count++] = (struct subresource){
            "scale",      "autoscaling", "v1", "Scale", verbs, type_by_name("autoscaling.v1.Scale"),
            TARGET_SCALE, false};
}

/* ---- selectable fields */

static const char *const *build_selectable(struct definition_builder *b, struct mp list)
{
    size_t n = 0;
    const char **fields =
        arena_array(b->d->memory, const char *, (list.type == MP_ARRAY ? list.count : 0) + 1);
    for (struct mp_iter it = mp_items(list); !it.map && mp_iter_next(&it);) {
        const char *path = build_path(b, mp_get(it.value, "jsonPath"));
        if (path) fields[n++] = path;
    }
    return fields;
}

/* ---- versions */

static void build_rules(struct definition_builder *b, struct definition_version *v)
{
    static const struct cel_rules_options any = {.version = CEL_VERSION_ALL};
    struct causes wrong = {0};
    v->rules =
        cel_rules_compile(b->d->memory, v->schema, v->structural, &any, "openAPIV3Schema", &wrong);
    if (wrong.count)
        v->bad_rules =
            build_concat(b, build_concat(b, wrong.items[0].field, ": "), wrong.items[0].message);
    causes_free(&wrong);
}

static int build_schema(struct definition_builder *b, struct definition_version *v, struct mp given)
{
    v->schema = mp_path(given, "schema.openAPIV3Schema");
    int rc = structural_compile(b->d->memory, v->schema, &v->structural, b->err);
    if (rc) return rc;
    if (v->structural->type != STRUCTURAL_OBJECT && !v->structural->preserve_unknown)
        return error_set(b->err, E_INVALID, "the type of the schema must be object");
    const char *name = build_concat(b, v->served.api_version, ".");
    v->served.type =
        definition_type(b->d->memory, v->structural, build_concat(b, name, v->kind.kind));
    build_rules(b, v);
    return 0;
}

static void build_kind(struct definition_builder *b, struct definition_version *v)
{
    const struct kind *id = b->d->identity;
    const char *plain = build_text(b, mp_get(b->names, "kind"), id->kind);
    v->kind = (struct kind){
        .index = id->index,
        .identity = id,
        .key = id->key,
        .kind = plain,
        .group = id->group,
        .resource = id->resource,
        .singular = build_text(b, mp_get(b->names, "singular"), ""),
        .short_names = build_texts(b, mp_get(b->names, "shortNames")),
        .categories = build_texts(b, mp_get(b->names, "categories")),
        .namespaced = !mp_is(mp_get(b->spec, "scope"), "Cluster"),
        .custom = true,
        .has_generation = true,
        .put_versioned = true,
        .name_check = name_check_dns_subdomain,
        .verbs = VERB_GET | VERB_LIST | VERB_WATCH | VERB_CREATE | VERB_UPDATE | VERB_PATCH |
                 VERB_DELETE | VERB_DELETECOLLECTION,
        .versions = &v->served,
        .version_count = 1,
    };
    v->list_kind = build_text(b, mp_get(b->names, "listKind"), build_concat(b, plain, "List"));
}

int build_version(struct definition_builder *b, struct definition_version *v, const char *name,
                  struct mp given)
{
    if (!*name) return error_set(b->err, E_INVALID, "a version has no name");
    v->definition = b->d;
    build_kind(b, v);
    v->served.kind = &v->kind;
    v->served.group = v->kind.group;
    v->served.version = name;
    v->served.api_version = build_concat(b, build_concat(b, v->kind.group, "/"), v->served.version);
    v->is_served = mp_bool(mp_get(given, "served"), false);
    v->is_storage = mp_bool(mp_get(given, "storage"), false);
    v->deprecated = mp_bool(mp_get(given, "deprecated"), false);
    v->warning = build_text(b, mp_get(given, "deprecationWarning"), NULL);
    int rc = build_schema(b, v, given);
    if (rc && b->is_recorded) rc = build_schema(b, v, (struct mp){0});
    if (rc) return error_wrap(b->err, rc, "version %s", v->served.version);
    build_subresources(b, v, mp_get(given, "subresources"));
    build_columns(b, v, mp_get(given, "additionalPrinterColumns"));
    v->selectable = build_selectable(b, mp_get(given, "selectableFields"));
    return 0;
}
