/* Writes the OpenAPI definitions of custom resources. Each is the schema from the CRD, with apiVersion, kind and
 * metadata added. OpenAPI 2 cannot express every schema, and its clients mishandle nullable values and objects that
 * preserve unknown fields, so those get no type in OpenAPI 2. */
#include "base/mem.h"
#include "kube/crd/definition.h"
#include "kube/openapi/openapi_schema.h"
#include "proto/codec/lookup.h"

void openapi_kind_name(const struct openapi_kind *k, bool list, struct buf *out)
{
    const struct kind_version *v = k->version;
    if (!v->kind->custom) {
        openapi_type_name(v->type->name, out);
        if (list) buf_puts(out, "List");
    } else if (list && k->list_kind) {
        openapi_custom_name(v->kind->group, v->version, k->list_kind, out);
    } else {
        openapi_custom_name(v->kind->group, v->version, v->kind->kind, out);
        if (list) buf_puts(out, "List");
    }
}

void openapi_put_gvk_map(struct spec *s, const char *group, const char *version, const char *kind)
{
    spec_map(s);
    spec_put(s, "group", group);
    spec_put(s, "kind", kind);
    spec_put(s, "version", version);
    spec_end(s);
}

void openapi_put_gvk(struct spec *s, bool list, const char *group, const char *version,
                     const char *kind)
{
    spec_key(s, "x-kubernetes-group-version-kind");
    if (list) spec_list(s);
    openapi_put_gvk_map(s, group, version, kind);
    if (list) spec_end(s);
}

/* Writes the list of fields that a field selector can name, if the kind is a custom resource that has any. */
static void custom_put_selectable(struct spec *s, const struct kind *kind)
{
    const char *const *fields = definition_selectable(kind);
    if (!fields || !*fields) return;
    spec_key(s, "x-kubernetes-selectable-fields");
    spec_list(s);
    for (; *fields; fields++) {
        spec_map(s);
        spec_put(s, "fieldPath", *fields);
        spec_end(s);
    }
    spec_end(s);
}

/* Writes the properties apiVersion, kind and metadata, with the same descriptions as in built-in types. */
static void custom_put_identity(struct spec *s, const char *metadata_type)
{
    const struct type *status = type_by_name("apis.meta.v1.Status");
    static const char *const texts[] = {"apiVersion", "kind"};
    for (unsigned i = 0; i < 2; i++) {
        const struct field *f = type_field(status, str_of(texts[i]));
        spec_key(s, texts[i]);
        spec_map(s);
        if (f->description) spec_put(s, "description", f->description);
        spec_put(s, "type", "string");
        spec_end(s);
    }
    const struct field *metadata = type_field(status, STR("metadata"));
    openapi_put_ref_property(s, "metadata", metadata_type, metadata->description);
}

void openapi_put_list(struct spec *s, const struct openapi_kind *k)
{
    const struct kind_version *v = k->version;
    buf_auto struct buf name = BUF_INIT, of = BUF_INIT, kind = BUF_INIT, description = BUF_INIT;
    openapi_kind_name(k, true, &name);
    openapi_kind_name(k, false, &of);
    buf_printf(&kind, k->list_kind ? "%s" : "%sList", k->list_kind ? k->list_kind : v->kind->kind);
    buf_printf(&description, "A list of %s objects.", v->kind->kind);
    spec_key(s, name.data);
    spec_map(s);
    spec_put(s, "description", description.data);
    spec_put(s, "type", "object");
    spec_put_texts(s, "required", (const char *const[]){"items", NULL});
    spec_key(s, "properties");
    spec_map(s);
    custom_put_identity(s, "apis.meta.v1.ListMeta");
    spec_key(s, "items");
    spec_map(s);
    spec_put(s, "description", "The objects.");
    spec_put(s, "type", "array");
    spec_key(s, "items");
    spec_map(s);
    spec_put_ref(s, of.data);
    spec_end(s);
    spec_end(s);
    spec_end(s);
    openapi_put_gvk(s, true, v->group, v->version, kind.data);
    custom_put_selectable(s, v->kind);
    spec_end(s);
}

static bool custom_is_identity(struct str property)
{
    return str_is(property, "apiVersion") || str_is(property, "kind") ||
           str_is(property, "metadata");
}

static bool custom_keeps_unknown(struct mp schema)
{
    return mp_bool(mp_get(schema, "x-kubernetes-preserve-unknown-fields"), false);
}

/* Returns whether this key of the schema is omitted in OpenAPI 2. */
static bool custom_is_left_out(struct mp schema, struct str key)
{
    static const char *const never[] = {"allOf", "anyOf", "oneOf", "not", "nullable"};
    for (size_t i = 0; i < COUNT_OF(never); i++)
        if (str_is(key, never[i])) return true;
    bool null = mp_bool(mp_get(schema, "nullable"), false), open = custom_keeps_unknown(schema);
    if (str_is(key, "items") || str_is(key, "properties")) return null || open;
    if (!str_is(key, "type")) return false;
    struct mp type = mp_get(schema, "type");
    bool itemless = open || mp_get(schema, "items").type == MP_END;
    return null || (open && mp_is(type, "object")) || (itemless && mp_is(type, "array"));
}

/* Appends a name to the "required" list, and opens the list if this is the first name. */
static void custom_require(struct spec *s, unsigned *count, struct mp name)
{
    if ((*count)++ == 0) {
        spec_key(s, "required");
        spec_list(s);
    }
    spec_value(s, name);
}

static bool custom_names(struct mp list, const char *name)
{
    mp_each(it, list)
        if (mp_is(it.value, name)) return true;
    return false;
}

/* Writes the schema's "required" list, and adds kind and apiVersion to it for an embedded resource. Nullable fields are
 * not listed in OpenAPI 2, because its clients treat null as a missing value. */
static void custom_put_required(struct spec *s, struct mp schema, bool embedded)
{
    struct mp names = mp_get(schema, "required"), properties = mp_get(schema, "properties");
    if (!s->v3 && custom_is_left_out(schema, STR("properties"))) properties = (struct mp){0};
    if (!s->v3 && mp_bool(mp_path(schema, "additionalProperties.nullable"), false))
        names = (struct mp){0};
    unsigned count = 0;
    lookup_auto struct lookup by_name =
        lookup_map(!s->v3 && names.count ? properties : (struct mp){0});
    mp_each(it, names) {
        struct mp property = lookup_value(&by_name, mp_str(it.value));
        if (s->v3 || !mp_bool(mp_get(property, "nullable"), false))
            custom_require(s, &count, it.value);
    }
    static const char *const own[] = {"\xa4kind", "\xaa"
                                                  "apiVersion"};
    for (unsigned i = 0; embedded && i < 2; i++)
        if (!custom_names(names, own[i] + 1))
            custom_require(s, &count, mp_read(own[i], strlen(own[i])));
    if (count) spec_end(s);
}

static void custom_put_schema(struct spec *s, struct mp schema, const struct openapi_kind *root);

static void custom_put_properties(struct spec *s, struct mp properties, bool identity)
{
    spec_key(s, "properties");
    spec_map(s);
    mp_each(it, properties) {
        if (identity && custom_is_identity(it.key)) continue;
        spec_key_str(s, it.key);
        custom_put_schema(s, it.value, NULL);
    }
    if (identity) custom_put_identity(s, "apis.meta.v1.ObjectMeta");
    spec_end(s);
}

static void custom_put_pair(struct spec *s, struct str key, struct mp value)
{
    spec_key_str(s, key);
    bool schema = str_is(key, "items") || str_is(key, "additionalProperties");
    if (schema && value.type == MP_MAP)
        custom_put_schema(s, value, NULL);
    else
        spec_value(s, value);
}

/* Writes a schema. `root` is the kind if this is the schema of a whole object, and NULL for a nested schema. */
static void custom_put_schema(struct spec *s, struct mp schema, const struct openapi_kind *root)
{
    bool open = !s->v3 && custom_keeps_unknown(schema);
    bool embedded =
        !root && !open && mp_bool(mp_get(schema, "x-kubernetes-embedded-resource"), false);
    spec_map(s);
    if ((root || embedded) && mp_get(schema, "properties").type != MP_MAP)
        custom_put_properties(s, (struct mp){0}, true);
    mp_each(it, schema) {
        if (str_is(it.key, "required") || (!s->v3 && custom_is_left_out(schema, it.key))) continue;
        if (str_is(it.key, "properties"))
            custom_put_properties(s, it.value, root || embedded);
        else
            custom_put_pair(s, it.key, it.value);
    }
    custom_put_required(s, schema, embedded);
    if (root) {
        const struct kind_version *v = root->version;
        openapi_put_gvk(s, true, v->kind->group, v->version, v->kind->kind);
        custom_put_selectable(s, v->kind);
    }
    spec_end(s);
}

void openapi_put_custom(struct spec *s, const struct openapi_kind *k)
{
    const struct kind_version *v = k->version;
    buf_auto struct buf name = BUF_INIT;
    openapi_kind_name(k, false, &name);
    spec_key(s, name.data);
    if (k->schema.type == MP_MAP && (s->v3 || !custom_keeps_unknown(k->schema))) {
        custom_put_schema(s, k->schema, k);
        return;
    }
    /* The custom resource has no schema, or it preserves unknown fields and this is OpenAPI 2. The definition then
     * lists no properties, because clients would reject every field that is not listed. */
    spec_map(s);
    spec_put(s, "type", "object");
    openapi_put_gvk(s, true, v->kind->group, v->version, v->kind->kind);
    custom_put_selectable(s, v->kind);
    spec_end(s);
}
