/* Converts CustomResourceDefinitions between apiextensions/v1beta1 and the stable, stored form. A beta CRD may specify
 * the schema, subresources and printer columns once for all its versions, and preserves unknown fields by default. A
 * stable CRD specifies them in each version, and prunes unknown fields by default. */
#include "base/mem.h"
#include "kube/conversion/convert.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

#define PRESERVES     "x-kubernetes-preserve-unknown-fields"
#define INT_OR_STRING "x-kubernetes-int-or-string"

static void schema_preserve_unknown(struct mp schema, bool root, struct buf *out);

static void schemas_preserve_unknown(struct mp properties, struct buf *out)
{
    mp_put_map(out, properties.count);
    mp_each(it, properties) {
        mp_put_str(out, it.key);
        schema_preserve_unknown(it.value, false, out);
    }
}

/* Returns the type to add to a beta schema that omits "type", or NULL if there is none to add. Properties imply an
 * object, and items imply an array. */
static const char *schema_implied_type(struct mp schema, bool root)
{
    bool has_type = mp_get(schema, "type").type != MP_END;
    bool fields = mp_get(schema, "properties").type == MP_MAP ||
                  mp_get(schema, "additionalProperties").type == MP_MAP;
    bool items = mp_get(schema, "items").type == MP_MAP;
    return has_type ? NULL : root || fields ? "object" : items ? "array" : NULL;
}

/* Appends the schema with x-kubernetes-preserve-unknown-fields added to every object and every untyped value in it,
 * except where that key or an additionalProperties schema is already present. It also adds a missing "type" where the
 * schema implies one. */
static void schema_preserve_unknown(struct mp schema, bool root, struct buf *out)
{
    if (schema.type != MP_MAP && !root) {
        mp_put(out, schema);
        return;
    }
    size_t mark = mp_begin(out);
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(schema); mp_iter_next(&it); count++) {
        mp_put_str(out, it.key);
        if (str_is(it.key, "properties") && it.value.type == MP_MAP)
            schemas_preserve_unknown(it.value, out);
        else if (str_is(it.key, "items") || str_is(it.key, "additionalProperties"))
            schema_preserve_unknown(it.value, false, out);
        else
            mp_put(out, it.value);
    }
    struct mp type = mp_get(schema, "type");
    const char *implied = schema_implied_type(schema, root);
    bool any = !implied && type.type == MP_END && mp_get(schema, INT_OR_STRING).type == MP_END;
    bool object = any || mp_is(type, "object") || (implied && strcmp(implied, "object") == 0);
    bool open = mp_get(schema, PRESERVES).type != MP_END ||
                mp_get(schema, "additionalProperties").type == MP_MAP;
    if (implied) {
        mp_put_z(out, "type");
        mp_put_z(out, implied);
    }
    if (object && !open) {
        mp_put_z(out, PRESERVES);
        mp_put_bool(out, true);
    }
    mp_end_map(out, mark, count + (uint32_t)(implied != NULL) + (uint32_t)(object && !open));
}

/* Appends the key "schema" with the version's own schema, or otherwise with the one common to all versions. If
 * `preserves` is set, the schema is rewritten to preserve unknown fields, and is created if there is none. Returns
 * false if nothing was appended. */
static bool put_schema(struct mp own, struct mp common, bool preserves, struct buf *out)
{
    struct mp validation = own.type == MP_MAP ? own : common;
    if (validation.type != MP_MAP && !preserves) return false;
    mp_put_z(out, "schema");
    if (!preserves) {
        mp_put(out, validation);
        return true;
    }
    mp_put_map(out, 1);
    mp_put_z(out, "openAPIV3Schema");
    schema_preserve_unknown(mp_get(validation, "openAPIV3Schema"), true, out);
    return true;
}

static bool put_columns(struct mp columns, struct buf *out)
{
    const struct type *beta = type_by_name("apiextensions.v1beta1.CustomResourceColumnDefinition");
    const struct type *stable = type_by_name("apiextensions.v1.CustomResourceColumnDefinition");
    if (columns.type != MP_ARRAY) return false;
    mp_put_z(out, "additionalPrinterColumns");
    mp_put_array(out, columns.count);
    mp_each(it, columns) convert_value_to(beta, stable, it.value, out);
    return true;
}

static void put_version(struct mp spec, struct mp version, struct buf *out)
{
    bool preserves = mp_bool(mp_get(spec, "preserveUnknownFields"), true);
    size_t mark = mp_begin(out);
    uint32_t count = convert_put_except(version, CONVERT_KEYS("schema"), out);
    count += put_schema(mp_get(version, "schema"), mp_get(spec, "validation"), preserves, out);
    if (mp_get(version, "subresources").type == MP_END &&
        mp_get(spec, "subresources").type == MP_MAP) {
        mp_put_z(out, "subresources");
        mp_put(out, mp_get(spec, "subresources"));
        count++;
    }
    if (mp_get(version, "additionalPrinterColumns").type == MP_END)
        count += put_columns(mp_get(spec, "additionalPrinterColumns"), out);
    mp_end_map(out, mark, count);
}

static void put_versions(struct mp spec, struct buf *out)
{
    struct mp versions = mp_get(spec, "versions"), name = mp_get(spec, "version");
    buf_auto struct buf only = BUF_INIT;
    mp_put_z(out, "versions");
    if (versions.type == MP_ARRAY && versions.count) {
        mp_put_array(out, versions.count);
        mp_each(it, versions) put_version(spec, it.value, out);
        return;
    }
    record_write(&only, RECORD(FIELD_TEXT("name", name), FIELD_BOOL("served", true),
                               FIELD_BOOL("storage", true)));
    mp_put_array(out, 1);
    put_version(spec, mp_read_buf(&only), out);
}

/* Returns the value of `key` if it is identical in all versions, or MP_END if it differs. The beta form shows an
 * identical value only once. */
static struct mp common_of(struct mp versions, const char *key)
{
    struct mp first = mp_get(mp_at(versions, 0), key);
    mp_each(it, versions)
        if (!mp_same(mp_get(it.value, key), first)) return (struct mp){0};
    return first;
}

static const struct {
    const char *common, *own;
} common_fields[] = {{.common = "validation", .own = "schema"},
                     {.common = "subresources", .own = "subresources"},
                     {.common = "additionalPrinterColumns", .own = "additionalPrinterColumns"}};
enum { COMMON_FIELDS = COUNT_OF(common_fields) };

static void put_beta_versions(struct mp versions, struct buf *out)
{
    mp_put_z(out, "versions");
    mp_put_array(out, versions.count);
    mp_each(v, versions) {
        size_t mark = mp_begin(out);
        uint32_t count = 0;
        mp_each(it, v.value) {
            bool common = false;
            for (size_t i = 0; i < COMMON_FIELDS; i++)
                common |= str_is(it.key, common_fields[i].own) &&
                          common_of(versions, common_fields[i].own).type != MP_END;
            if (common) continue;
            mp_put_str(out, it.key);
            mp_put(out, it.value);
            count++;
        }
        mp_end_map(out, mark, count);
    }
}

static void put_beta_columns(struct mp columns, struct buf *out)
{
    const struct type *beta = type_by_name("apiextensions.v1beta1.CustomResourceColumnDefinition");
    const struct type *stable = type_by_name("apiextensions.v1.CustomResourceColumnDefinition");
    mp_put_array(out, columns.count);
    mp_each(it, columns) convert_value_from(beta, stable, it.value, out);
}

/* Returns whether every schema already preserves unknown fields everywhere, so that `preserveUnknownFields: true` in
 * the beta form changes nothing. */
static bool preserves_unknown(struct mp versions)
{
    bool keeps = true;
    for (struct mp_iter it = mp_items(versions); keeps && mp_iter_next(&it);) {
        struct mp schema = mp_path(it.value, "schema.openAPIV3Schema");
        buf_auto struct buf preserving = BUF_INIT;
        schema_preserve_unknown(schema, true, &preserving);
        keeps = schema.type == MP_MAP && mp_same(schema, mp_whole(preserving.data, preserving.len));
    }
    return keeps;
}

static uint32_t put_beta(struct mp versions, struct buf *out)
{
    uint32_t count = 3;
    mp_put_z(out, "version");
    mp_put(out, mp_get(mp_at(versions, 0), "name"));
    mp_put_z(out, "preserveUnknownFields");
    mp_put_bool(out, preserves_unknown(versions));
    for (size_t i = 0; i < COMMON_FIELDS; i++) {
        struct mp common = common_of(versions, common_fields[i].own);
        if (common.type == MP_END) continue;
        mp_put_z(out, common_fields[i].common);
        if (common.type == MP_ARRAY)
            put_beta_columns(common, out);
        else
            mp_put(out, common);
        count++;
    }
    put_beta_versions(versions, out);
    return count;
}

convert_fn convert_crd_spec;
void convert_crd_spec(enum conversion how, struct mp object, struct buf *out)
{
    size_t mark = mp_begin(out);
    uint32_t count =
        convert_put_except(object,
                           CONVERT_KEYS("versions", "version", "validation", "subresources",
                                        "additionalPrinterColumns", "preserveUnknownFields"),
                           out);
    if (how == TO_STORED) {
        put_versions(object, out);
        count++;
    } else if (mp_get(object, "versions").count) {
        count += put_beta(mp_get(object, "versions"), out);
    }
    mp_end_map(out, mark, count);
}
