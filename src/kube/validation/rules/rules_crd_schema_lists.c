/* Validates x-kubernetes-list-type, x-kubernetes-list-map-keys, x-kubernetes-map-type and default values in a CRD
 * schema. */
#include "kube/validation/rules/rules_crd_schema.h"
#include "kube/validation/structural_validate.h"
#include "proto/codec/lookup.h"
#include "proto/schema/field_path.h"

static bool has_repeated_names(struct mp names)
{
    lookup_auto struct lookup all = lookup_texts(names);
    for (uint32_t i = 0; i < all.count; i++)
        if (lookup_find(&all, all.items[i].key) != i) return true;
    return false;
}

static void check_map_keys(struct crd_schema_walk *w, struct mp schema, struct mp keys)
{
    struct mp items = mp_get(schema, "items");
    lookup_auto struct lookup properties = lookup_map(mp_get(items, "properties"));
    lookup_auto struct lookup required = lookup_texts(mp_get(items, "required"));
    unsigned i = 0;
    if (keys.type != MP_ARRAY || !keys.count) {
        crd_schema_required(w, "x-kubernetes-list-map-keys",
                            "must not be empty if x-kubernetes-list-type is map");
        return;
    }
    if (!mp_is(mp_get(items, "type"), "object"))
        crd_schema_invalid(w, "items.type", mp_get(items, "type"),
                           "must be object if parent array's x-kubernetes-list-type is map");
    if (has_repeated_names(keys))
        crd_schema_invalid(w, "x-kubernetes-list-map-keys", keys,
                           "must not contain duplicate entries");
    for (struct mp_iter it = mp_items(keys); mp_iter_next(&it); i++) {
        buf_auto struct buf field = BUF_INIT;
        struct mp property = lookup_value(&properties, mp_str(it.value));
        if (property.type != MP_MAP) {
            buf_printf(&field, "x-kubernetes-list-map-keys[%u]", i);
            crd_schema_invalid(w, field.data, it.value,
                               "entries must all be names of item properties");
        } else if (lookup_find(&required, mp_str(it.value)) == LOOKUP_NONE &&
                   mp_get(property, "default").type <= MP_NIL) {
            buf_printf(&field, "items.properties[%.*s].default", STR_ARGS(it.value.s));
            crd_schema_required(w, field.data,
                                "this property is in x-kubernetes-list-map-keys, so it must have a "
                                "default or be a required property");
        }
        if (!mp_bool(mp_get(property, "nullable"), false)) continue;
        buf_clear(&field);
        buf_printf(&field, "items.properties[%.*s].nullable", STR_ARGS(it.value.s));
        crd_schema_forbidden(
            w, field.data,
            "this property is in x-kubernetes-list-map-keys, so it cannot be nullable");
    }
}

static void check_list_type(struct crd_schema_walk *w, struct mp schema, struct mp list)
{
    struct mp type = mp_get(schema, "type");
    if (!mp_is(list, "atomic") && !mp_is(list, "set") && !mp_is(list, "map"))
        crd_schema_unsupported(w, "x-kubernetes-list-type", list, "\"atomic\", \"map\", \"set\"");
    if (!mp_str(type).n)
        crd_schema_required(w, "type", "must be array if x-kubernetes-list-type is specified");
    else if (!mp_is(type, "array"))
        crd_schema_invalid(w, "type", type, "must be array if x-kubernetes-list-type is specified");
    if (mp_is(list, "atomic") || !mp_bool(mp_path(schema, "items.nullable"), false)) return;
    buf_auto struct buf why = BUF_INIT;
    buf_printf(&why, "cannot be nullable when x-kubernetes-list-type is %.*s", STR_ARGS(list.s));
    crd_schema_forbidden(w, "items.nullable", why.data);
}

void crd_schema_check_lists(struct crd_schema_walk *w, struct mp schema)
{
    struct mp list = mp_get(schema, "x-kubernetes-list-type");
    struct mp keys = mp_get(schema, "x-kubernetes-list-map-keys");
    struct mp map = mp_get(schema, "x-kubernetes-map-type");
    if (list.type == MP_STR) check_list_type(w, schema, list);
    if (mp_is(list, "map"))
        check_map_keys(w, schema, keys);
    else if (keys.type == MP_ARRAY && keys.count)
        crd_schema_required(w, "x-kubernetes-list-type",
                            "must be map if x-kubernetes-list-map-keys is non-empty");
    if (map.type != MP_STR) return;
    if (!mp_is(map, "atomic") && !mp_is(map, "granular"))
        crd_schema_unsupported(w, "x-kubernetes-map-type", map, "\"atomic\", \"granular\"");
    if (!mp_is(mp_get(schema, "type"), "object"))
        crd_schema_invalid(w, "type", mp_get(schema, "type"),
                           "must be object if x-kubernetes-map-type is specified");
}

void crd_schema_check_default(struct crd_schema_walk *w, struct mp schema)
{
    size_t before = w->causes->count;
    struct arena *memory = arena_new();
    const struct structural *s;
    struct mp value = mp_get(schema, "default");
    buf_auto struct buf pruned = BUF_INIT, defaulted = BUF_INIT;
    struct error err = {0};
    if (structural_compile(memory, schema, &s, &err)) {
        crd_schema_invalid(w, "default", value, err.text);
    } else {
        size_t mark = path_field(&w->path, STR("default"));
        struct causes unknown = {0};
        structural_prune(s, value, PRUNE_DEFAULT, &unknown, &pruned);
        structural_default(s, mp_read_buf(&pruned), &defaulted);
        structural_validate(s, mp_read_buf(&defaulted), (struct mp){0}, path_text(&w->path),
                            w->causes);
        path_cut(&w->path, mark);
        if (unknown.count) crd_schema_invalid(w, "default", value, "must not have unknown fields");
        causes_free(&unknown);
    }
    arena_free(memory);
    w->default_causes += w->causes->count - before;
}
