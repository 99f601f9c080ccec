/* Derives views from the types of the schema. */
#include "kube/apply/typed.h"

#include "proto/schema/schema_tables.h"

static bool field_is(const struct field *f, const char *list_type)
{
    return f->list_type && strcmp(f->list_type, list_type) == 0;
}

/* As in Kubernetes, a list that has only a strategic merge patch key is also merged by that key in server-side
 * apply. */
static bool field_merges(const struct field *f)
{
    if (f->list_type) return !field_is(f, "atomic");
    return f->patch_merge;
}

static bool field_is_owned_whole(const struct field *f)
{
    return f->atomic || (f->shape == SHAPE_OBJECT && f->type->atomic && !f->granular);
}

/* Returns the view of a leaf one step below `outer`. */
static struct typed_view view_below(struct typed_view outer, const struct field *f)
{
    return (struct typed_view){VIEW_LEAF, f ? f->type : NULL, f, outer.depth + 1, outer.for_owners};
}

static struct typed_view view_field(struct typed_view outer, const struct field *f)
{
    struct typed_view v = view_below(outer, f);
    if (v.depth >= VIEW_DEPTH_MAX || (v.for_owners && field_is_owned_whole(f))) return v;
    switch ((enum field_shape)f->shape) {
    case SHAPE_SCALAR:
        if (f->scalar == SCALAR_ANY && !field_is(f, "atomic")) v.kind = VIEW_DEDUCED;
        break;
    case SHAPE_OBJECT:
        if (!field_is(f, "atomic")) v.kind = VIEW_STRUCT;
        break;
    case SHAPE_MAP:
        if (!field_is(f, "atomic")) v.kind = VIEW_MAP;
        break;
    case SHAPE_LIST:
        if (field_merges(f)) v.kind = VIEW_LIST;
        break;
    }
    return v;
}

/* Returns the view of a list element or a map value. */
static struct typed_view view_item(struct typed_view outer)
{
    const struct field *f = outer.field;
    struct typed_view v = view_below(outer, f);
    if (v.depth >= VIEW_DEPTH_MAX) return v;
    if (f->type)
        v.kind = v.for_owners && f->type->atomic ? VIEW_LEAF : VIEW_STRUCT;
    else if (f->scalar == SCALAR_ANY)
        v.kind = VIEW_DEDUCED;
    return v;
}

struct typed_view view_root(const struct type *type)
{
    return (struct typed_view){.kind = VIEW_STRUCT, .type = type};
}

struct typed_view view_root_for_owners(const struct type *type)
{
    return (struct typed_view){.kind = VIEW_STRUCT, .type = type, .for_owners = true};
}

struct typed_view view_member(struct typed_view map, struct str key)
{
    const struct field *f = map.kind == VIEW_STRUCT ? type_field(map.type, key) : NULL;
    if (f) return view_field(map, f);
    if (map.kind == VIEW_MAP) return view_item(map);
    struct typed_view v = view_below(map, NULL);
    if (v.depth < VIEW_DEPTH_MAX) v.kind = VIEW_DEDUCED;
    return v;
}

struct typed_view view_element(struct typed_view list)
{
    return view_item(list);
}

enum view_kind view_kind_of(struct typed_view v, struct mp value)
{
    if (v.kind == VIEW_DEDUCED) return value.type == MP_MAP ? VIEW_DEDUCED : VIEW_LEAF;
    if (value.type == (v.kind == VIEW_LIST ? MP_ARRAY : MP_MAP)) return v.kind;
    return VIEW_LEAF;
}

bool view_declares(struct typed_view map, struct str key)
{
    return map.kind == VIEW_STRUCT && type_field(map.type, key);
}

bool view_is_always_present(struct typed_view map, struct typed_view member)
{
    return map.kind == VIEW_STRUCT && member.field && member.field->always_present;
}

bool view_is_empty(struct typed_view v, struct mp value)
{
    bool full = (value.type == MP_MAP || value.type == MP_ARRAY) && value.count;
    if (full || value.type == MP_END || v.kind != VIEW_STRUCT) return !full;
    for (unsigned i = 0; i < v.type->field_count; i++)
        if (v.type->fields[i].always_present) return false;
    return true;
}

bool view_is_null_collection(struct typed_view v, struct mp value)
{
    return value.type == MP_NIL && v.kind != VIEW_LEAF && v.kind != VIEW_DEDUCED;
}

enum view_kind view_kind_of_both(struct typed_view v, struct mp before, struct mp after)
{
    bool was = before.type > MP_NIL, is = after.type > MP_NIL;
    if (!was && !is) return v.kind == VIEW_STRUCT ? VIEW_STRUCT : VIEW_LEAF;
    enum view_kind kind = view_kind_of(v, is ? after : before);
    return was && is && view_kind_of(v, before) != kind ? VIEW_LEAF : kind;
}

static bool value_is_zero(struct mp v)
{
    switch (v.type) {
    case MP_BOOL:
        return !v.b;
    case MP_INT:
        return v.i == 0;
    case MP_STR:
        return v.s.n == 0;
    case MP_ARRAY:
    case MP_MAP:
        return v.count == 0;
    default:
        return v.type <= MP_NIL;
    }
}

bool view_values_equal(struct mp before, struct mp after)
{
    if (before.type == MP_NIL || after.type == MP_NIL)
        return value_is_zero(before) && value_is_zero(after);
    return mp_same(before, after);
}

static struct mp view_default(const struct type *type, struct str name)
{
    for (unsigned i = 0; type && i < type->default_count; i++) {
        const struct type_default *d = &type->defaults[i];
        if (d->bytes && str_is(name, d->field->name)) return mp_read(d->bytes, d->len);
    }
    return (struct mp){0};
}

enum step_kind view_step_kind(struct typed_view list)
{
    return list.field->list_keys || list.field->merge_key ? STEP_KEY : STEP_VALUE;
}

struct step view_element_step(struct arena *a, struct typed_view list, struct mp element)
{
    enum { KEYS_MAX = 8 };
    struct step_field fields[KEYS_MAX];
    uint32_t count = 0;
    const struct field *f = list.field;
    struct str keys = str_of(f->list_keys ? f->list_keys : f->merge_key), key;
    if (!keys.n) return step_of_value(a, element);
    while (count < KEYS_MAX && str_split(&keys, ',', &key)) {
        struct mp value = mp_get_str(element, key);
        if (value.type == MP_END) value = view_default(f->type, key);
        if (value.type != MP_END) fields[count++] = (struct step_field){key, value};
    }
    return step_of_key(a, fields, count);
}

struct lookup view_index_elements(struct arena *a, struct typed_view list, struct mp elements)
{
    struct lookup steps = {0};
    mp_each(it, elements) lookup_add(&steps, view_element_step(a, list, it.value).text, it.value);
    return steps;
}
