/* Validates x-kubernetes-list-type, x-kubernetes-list-map-keys and x-kubernetes-map-type in a CRD schema. */
#include "base/mem.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "proto/codec/lookup.h"

#define LIST_TYPE "x-kubernetes-list-type"
#define LIST_KEYS "x-kubernetes-list-map-keys"
#define MAP_TYPE  "x-kubernetes-map-type"

static bool has_repeated_names(struct mp names)
{
    lookup_auto struct lookup all = lookup_texts(names);
    for (uint32_t i = 0; i < all.count; i++)
        if (lookup_find(&all, all.items[i].key) != i) return true;
    return false;
}

static void check_map_key(struct checker *c, struct str name, struct mp property, bool is_required)
{
    struct mp type = mp_get(property, "type");
    size_t mark = path_field(&c->path, STR("items.properties"));
    path_key(&c->path, name);
    if ((mp_is(type, "array") || mp_is(type, "object")) && !crd_schema_is_lax(c))
        check_invalid(c, "type", type,
                      "must be a scalar type if parent array's " LIST_TYPE " is map");
    if (!is_required && mp_get(property, "default").type <= MP_NIL)
        check_required(c, "default",
                       "this property is in " LIST_KEYS
                       ", so it must have a default or be a required property");
    if (mp_bool(mp_get(property, "nullable"), false))
        check_forbidden(c, "nullable",
                        "this property is in " LIST_KEYS ", so it cannot be nullable");
    path_cut(&c->path, mark);
}

static void check_map_keys(struct checker *c, struct mp items, struct mp keys)
{
    if (check_empty(keys))
        check_required(c, LIST_KEYS, "must not be empty if " LIST_TYPE " is map");
    if (items.type != MP_MAP) {
        check_required(c, "items", "must have a schema if " LIST_TYPE " is map");
        return;
    }
    if (!mp_is(mp_get(items, "type"), "object")) {
        check_invalid(c, "items.type", mp_get(items, "type"),
                      "must be object if parent array's " LIST_TYPE " is map");
        return;
    }
    if (has_repeated_names(keys))
        check_invalid(c, LIST_KEYS, keys, "must not contain duplicate entries");
    lookup_auto struct lookup properties = lookup_map(mp_get(items, "properties"));
    lookup_auto struct lookup required = lookup_texts(mp_get(items, "required"));
    bool are_known = true;
    mp_each(it, keys) {
        struct str name = mp_str(it.value);
        struct mp property = lookup_value(&properties, name);
        are_known &= property.type == MP_MAP;
        if (property.type == MP_MAP)
            check_map_key(c, name, property, lookup_find(&required, name) != LOOKUP_NONE);
    }
    if (!are_known)
        check_invalid(c, LIST_KEYS, keys, "entries must all be names of item properties");
}

/* The items of a set are compared and owned as a whole. Lists are atomic by default, but objects are not. */
static void check_set_items(struct checker *c, struct mp items)
{
    static const char why[] = "must be atomic as item of a list with " LIST_TYPE "=set";
    struct mp type = mp_get(items, "type"), list = mp_get(items, LIST_TYPE);
    if (mp_is(type, "array") && list.type == MP_STR && !mp_is(list, "atomic"))
        check_invalid(c, "items." LIST_TYPE, list, why);
    if (mp_is(type, "object") && !mp_is(mp_get(items, MAP_TYPE), "atomic"))
        check_invalid(c, "items." MAP_TYPE, mp_get(items, MAP_TYPE), why);
}

static void check_list_type(struct checker *c, struct mp schema, struct mp list)
{
    static const char *const types[] = {"atomic", "set", "map", NULL};
    struct mp items = mp_get(schema, "items");
    if (!check_among(list.s, types)) check_unsupported(c, LIST_TYPE, list.s, types);
    crd_schema_need_type(c, schema, "array", "must be array if " LIST_TYPE " is specified");
    if (mp_is(list, "set") && !crd_schema_is_lax(c)) check_set_items(c, items);
    if (mp_is(list, "atomic") || !mp_bool(mp_get(items, "nullable"), false)) return;
    mem_auto char *why =
        mem_printf("cannot be nullable when " LIST_TYPE " is %.*s", STR_ARGS(list.s));
    check_forbidden(c, "items.nullable", why);
}

void crd_schema_check_lists(struct checker *c, struct mp schema)
{
    static const char *const map_types[] = {"atomic", "granular", NULL};
    static const char needs_map[] = "must be map if " LIST_KEYS " is non-empty";
    struct mp list = mp_get(schema, LIST_TYPE), keys = mp_get(schema, LIST_KEYS);
    struct mp map = mp_get(schema, MAP_TYPE);
    if (list.type == MP_STR) check_list_type(c, schema, list);
    if (mp_is(list, "map"))
        check_map_keys(c, mp_get(schema, "items"), keys);
    else if (!check_empty(keys) && list.type == MP_STR)
        check_invalid(c, LIST_TYPE, list, needs_map);
    else if (!check_empty(keys))
        check_required(c, LIST_TYPE, needs_map);
    if (map.type != MP_STR) return;
    if (!check_among(map.s, map_types)) check_unsupported(c, MAP_TYPE, map.s, map_types);
    crd_schema_need_type(c, schema, "object", "must be object if " MAP_TYPE " is specified");
}
