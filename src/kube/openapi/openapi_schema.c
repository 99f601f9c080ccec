/* Writes the OpenAPI definitions of the built-in types from the schema tables. */
#include "kube/openapi/openapi_schema.h"

#include "base/mem.h"
#include "kube/openapi/openapi_enums.h"
#include "kube/openapi/openapi_scalar.h"
#include "proto/schema/schema_tables.h"

void openapi_types_add(struct openapi_types *set, const struct type *type)
{
    if (!set->types) set->types = mem_zalloc(schema_type_count * sizeof *set->types);
    bool *seen = &set->types[type - schema_types];
    if (*seen) return;
    *seen = true;
    for (unsigned i = 0; i < type->field_count; i++) {
        const struct field *f = &type->fields[i];
        if (f->type) openapi_types_add(set, f->type);
        set->scalars |= openapi_scalar_bit(f->scalar_type);
    }
}

void openapi_types_add_common(struct openapi_types *set)
{
    static const char *const common[] = {
        "apis.meta.v1.DeleteOptions", "apis.meta.v1.ListMeta",   "apis.meta.v1.ObjectMeta",
        "apis.meta.v1.Status",        "apis.meta.v1.WatchEvent",
    };
    for (size_t i = 0; i < COUNT_OF(common); i++) openapi_types_add(set, type_by_name(common[i]));
    set->scalars |= openapi_scalar_bit("apis.meta.v1.Patch");
}

void openapi_types_free(struct openapi_types *set)
{
    mem_free(set->types);
    set->types = NULL;
}

static void schema_put_ref_to(struct spec *s, const char *type)
{
    buf_auto struct buf name = BUF_INIT;
    openapi_type_name(type, &name);
    spec_put_ref(s, name.data);
}

/* Writes a reference into the open map. `alone` says that the map has no other keys. If it has others, OpenAPI 3 would
 * ignore them next to $ref, so the reference is wrapped in allOf. */
static void schema_put_reference(struct spec *s, const char *type, bool alone)
{
    if (alone || !s->v3) {
        schema_put_ref_to(s, type);
        return;
    }
    spec_key(s, "allOf");
    spec_list(s);
    spec_map(s);
    schema_put_ref_to(s, type);
    spec_end(s);
    spec_end(s);
}

/* Writes the schema of the field's value, or of one element if the field is a list or a map. */
static void schema_put_value(struct spec *s, const struct field *f, bool alone)
{
    if (f->type) {
        schema_put_reference(s, f->type->name, alone);
    } else if (!f->scalar_type) {
        openapi_put_scalar(s, f->scalar);
    } else if (str_is(str_of(f->scalar_type), "[]string")) {
        spec_put(s, "type", "array");
        spec_key(s, "items");
        spec_map(s);
        spec_put(s, "type", "string");
        spec_end(s);
    } else {
        schema_put_reference(s, f->scalar_type, alone);
    }
}

/* Writes the extensions that say how server-side apply merges the field. For a list without an explicit list type, the
 * type is derived from its patch strategy. */
static void schema_put_apply_type(struct spec *s, const struct field *f)
{
    const char *type = f->list_type, *keys = f->list_keys;
    if (f->atomic || f->granular) {
        type = f->atomic ? "atomic" : "granular";
        keys = NULL;
    }
    if (!type && f->shape == SHAPE_LIST) {
        keys = f->patch_merge ? f->merge_key : NULL;
        type = keys ? "map" : f->patch_merge ? "set" : "atomic";
    }
    if (keys) {
        struct str rest = str_of(keys), key;
        spec_key(s, "x-kubernetes-list-map-keys");
        spec_list(s);
        while (str_split(&rest, ',', &key)) {
            buf_auto struct buf text = BUF_INIT;
            buf_append(&text, key.p, key.n);
            spec_text(s, text.data);
        }
        spec_end(s);
    }
    if (type && f->scalar != SCALAR_BYTES)
        spec_put(s, f->shape == SHAPE_LIST ? "x-kubernetes-list-type" : "x-kubernetes-map-type",
                 type);
}

static void schema_put_extensions(struct spec *s, const struct field *f)
{
    schema_put_apply_type(s, f);
    if (f->merge_key) spec_put(s, "x-kubernetes-patch-merge-key", f->merge_key);
    if (f->patch_replace) spec_put(s, "x-kubernetes-patch-strategy", "replace");
    if (f->patch_merge || f->patch_replace_keys)
        spec_put(s, "x-kubernetes-patch-strategy",
                 !f->patch_replace_keys ? "merge"
                 : f->patch_merge       ? "merge,retainKeys"
                                        : "retainKeys");
}

/* Writes the field's constant default. Kubernetes omits it from OpenAPI 2 for the sake of old clients. */
static void schema_put_default(struct spec *s, const struct type *t, const struct field *f)
{
    for (unsigned i = 0; i < t->default_count; i++) {
        const struct type_default *d = &t->defaults[i];
        if (d->field != f || d->compute) continue;
        spec_key(s, "default");
        spec_value(s, mp_read(d->bytes, d->len));
    }
}

static void schema_put_field(struct spec *s, const struct type *t, const struct field *f)
{
    spec_key(s, f->name);
    spec_map(s);
    if (f->description) spec_put(s, "description", f->description);
    if (f->shape == SHAPE_LIST || f->shape == SHAPE_MAP) {
        spec_put(s, "type", f->shape == SHAPE_LIST ? "array" : "object");
        spec_key(s, f->shape == SHAPE_LIST ? "items" : "additionalProperties");
        spec_map(s);
        schema_put_value(s, f, true);
        if (s->has_enums) openapi_put_enum(s, t, f);
        spec_end(s);
    } else {
        schema_put_value(s, f, false);
        if (s->has_enums) openapi_put_enum(s, t, f);
    }
    schema_put_extensions(s, f);
    if (s->v3) schema_put_default(s, t, f);
    spec_end(s);
}

static void schema_put_required(struct spec *s, const struct type *t)
{
    unsigned count = 0;
    for (unsigned i = 0; i < t->field_count; i++) {
        if (!t->fields[i].required || t->fields[i].required_once) continue;
        if (count++ == 0) {
            spec_key(s, "required");
            spec_list(s);
        }
        spec_text(s, t->fields[i].name);
    }
    if (count) spec_end(s);
}

static bool schema_version_seen(const struct kind_version *v)
{
    for (unsigned i = 0; i < schema_kind_count; i++)
        for (unsigned n = 0; n < schema_kinds[i].version_count; n++) {
            const struct kind_version *earlier = &schema_kinds[i].versions[n];
            if (earlier == v) return false;
            if (!strcmp(earlier->group, v->group) && !strcmp(earlier->version, v->version))
                return true;
        }
    return false;
}

/* Writes x-kubernetes-group-version-kind for the types in apis.meta.v1 that have it. Status and the discovery documents
 * are kinds of the core group. DeleteOptions and WatchEvent are used with every API group, so they are listed as a kind
 * of each group and version. Returns true for every type in apis.meta.v1, and false for all others. */
static bool schema_put_common_gvk(struct spec *s, const struct type *t)
{
    static const char *const in_each_group[] = {"DeleteOptions", "WatchEvent"};
    static const char *const in_core[] = {"APIGroup", "APIGroupList", "APIResourceList",
                                          "APIVersions", "Status"};
    struct str name = str_of(t->name);
    if (!str_starts(name, "apis.meta.v1.")) return false;
    name = str_of(t->name + strlen("apis.meta.v1."));
    for (size_t e = 0; e < COUNT_OF(in_core); e++)
        if (str_is(name, in_core[e])) openapi_put_gvk(s, true, "", "v1", in_core[e]);
    for (size_t e = 0; e < COUNT_OF(in_each_group); e++) {
        if (!str_is(name, in_each_group[e])) continue;
        spec_key(s, "x-kubernetes-group-version-kind");
        spec_list(s);
        for (unsigned i = 0; i < schema_kind_count; i++)
            for (unsigned n = 0; n < schema_kinds[i].version_count; n++) {
                const struct kind_version *v = &schema_kinds[i].versions[n];
                if (!schema_version_seen(v))
                    openapi_put_gvk_map(s, v->group, v->version, in_each_group[e]);
            }
        spec_end(s);
    }
    return true;
}

/* Only the types of kinds and of subresources, such as Scale and Binding, have a group, version and kind. */
static void schema_put_gvk(struct spec *s, const struct type *t)
{
    for (unsigned i = 0; i < schema_kind_count; i++) {
        const struct kind *k = &schema_kinds[i];
        for (unsigned v = 0; v < k->version_count; v++)
            if (k->versions[v].type == t) {
                openapi_put_gvk(s, true, k->versions[v].group, k->versions[v].version, k->kind);
                return;
            }
        for (unsigned n = 0; n < k->subresource_count; n++) {
            const struct subresource *sub = &k->subresources[n];
            bool own = !sub->version[0];
            if (sub->type != t || (own && strcmp(sub->kind, k->kind) == 0)) continue;
            openapi_put_gvk(s, true, own ? k->group : sub->group,
                            own ? k->versions[0].version : sub->version, sub->kind);
            return;
        }
    }
}

static void schema_put_type(struct spec *s, const struct type *t)
{
    buf_auto struct buf name = BUF_INIT;
    openapi_type_name(t->name, &name);
    spec_key(s, name.data);
    spec_map(s);
    if (t->description) spec_put(s, "description", t->description);
    spec_put(s, "type", "object");
    schema_put_required(s, t);
    spec_key(s, "properties");
    spec_map(s);
    for (unsigned i = 0; i < t->field_count; i++) schema_put_field(s, t, &t->fields[i]);
    spec_end(s);
    if (t->atomic) spec_put(s, "x-kubernetes-map-type", "atomic");
    if (!schema_put_common_gvk(s, t)) schema_put_gvk(s, t);
    spec_end(s);
}

void openapi_put_types(struct spec *s, const struct openapi_types *set)
{
    for (unsigned i = 0; i < schema_type_count; i++)
        if (set->types && set->types[i]) schema_put_type(s, &schema_types[i]);
    openapi_put_scalars(s, set->scalars);
}

void openapi_put_ref_property(struct spec *s, const char *name, const char *type,
                              const char *description)
{
    spec_key(s, name);
    spec_map(s);
    if (description) spec_put(s, "description", description);
    schema_put_reference(s, type, false);
    spec_end(s);
}
