#include "kube/cel/schema_type.h"

#include "kube/cel/fields.h"
#include "proto/codec/lookup.h"

/* The maximum sizes of values for cost estimates. A request is at most 3 MiB, two bytes of which are quotes or
 * brackets. */
enum { REQUEST_MAX = 3 * 1024 * 1024 - 2, DURATION_MAX = 32, DATE_MAX = 12, TIME_MAX = 37 };

/* A type and the JSON size of its smallest value in bytes, which determines how many values can fit into a list. */
struct sized {
    struct cel_type *type;
    uint64_t smallest;
};

static struct sized convert(struct arena *a, const struct structural *s, bool is_root);

static struct sized make(struct arena *a, enum cel_kind kind, uint64_t smallest, uint64_t size_max)
{
    struct cel_type *t = arena_new_of(a, struct cel_type);
    t->kind = kind;
    t->size_max = size_max;
    t->smallest = (uint32_t)smallest;
    return (struct sized){t, smallest};
}

/* Returns the maximum size of a string in bytes. maxLength counts characters, each of which takes up to four bytes. */
static uint64_t text_max(const struct structural_rules *r)
{
    uint64_t longest = 0;
    if (r && r->max_length >= 0) return 4 * (uint64_t)r->max_length;
    if (!r || r->enum_values.type != MP_ARRAY || !r->enum_values.count) return REQUEST_MAX;
    mp_each(it, r->enum_values)
        if (it.value.type == MP_STR && it.value.s.n > longest) longest = it.value.s.n;
    return longest;
}

static struct sized convert_string(struct arena *a, const struct structural *s)
{
    const struct structural_rules *r = s->rules;
    const char *format = r && r->format ? structural_format_name(r->format) : "";
    if (strcmp(format, "duration") == 0) return make(a, CEL_DURATION, 3, DURATION_MAX);
    if (strcmp(format, "date") == 0) return make(a, CEL_TIMESTAMP, DATE_MAX, DATE_MAX);
    if (strcmp(format, "date-time") == 0) return make(a, CEL_TIMESTAMP, 21, TIME_MAX);
    if (strcmp(format, "byte") == 0)
        return make(a, CEL_BYTES, 2, r->max_length >= 0 ? (uint64_t)r->max_length : REQUEST_MAX);
    return make(a, CEL_STRING, 2, text_max(r));
}

static void set_list_keys(struct arena *a, const struct structural *s, struct cel_type *t)
{
    t->list = s->list == STRUCTURAL_SET   ? CEL_LIST_SET
              : s->list == STRUCTURAL_MAP ? CEL_LIST_MAP
                                          : CEL_LIST_ATOMIC;
    if (s->list != STRUCTURAL_MAP || s->list_keys.type != MP_ARRAY) return;
    struct str *keys = arena_array(a, struct str, s->list_keys.count + 1);
    mp_each(it, s->list_keys) keys[t->list_key_count++] = it.value.s;
    t->list_keys = keys;
}

static struct sized convert_array(struct arena *a, const struct structural *s)
{
    struct sized item = s->items ? convert(a, s->items, s->items->embedded) : (struct sized){0};
    if (!item.type) return item;
    uint64_t max = REQUEST_MAX / (item.smallest + 1);
    if (s->rules && s->rules->max_items >= 0) max = (uint64_t)s->rules->max_items;
    struct sized list = make(a, CEL_LIST, 2, max);
    list.type->item = item.type;
    set_list_keys(a, s, list.type);
    return list;
}

static struct sized convert_map(struct arena *a, const struct structural *s)
{
    struct sized item = convert(a, s->additional, s->additional->embedded);
    if (!item.type) return item;
    uint64_t max = REQUEST_MAX / (item.smallest + 6);
    if (s->rules && s->rules->max_properties >= 0) max = (uint64_t)s->rules->max_properties;
    struct sized map = make(a, CEL_MAP, 2, max);
    map.type->key = make(a, CEL_STRING, 2, 0).type;
    map.type->item = item.type;
    return map;
}

static struct cel_type *object_of(struct cel_fields *f)
{
    struct cel_type *t = make(f->memory, CEL_OBJECT, 2, 0).type;
    cel_fields_sort(f);
    t->fields = f->items;
    t->field_count = f->count;
    return t;
}

/* Adds the fields apiVersion, kind and metadata, which replace whatever the schema declares for them. */
static void add_identity(struct cel_fields *f)
{
    const struct cel_type *text = make(f->memory, CEL_STRING, 2, REQUEST_MAX).type;
    struct cel_fields metadata = {f->memory, arena_array(f->memory, struct cel_field, 2), 0};
    cel_fields_add(&metadata, STR("name"), text);
    cel_fields_add(&metadata, STR("generateName"), text);
    cel_fields_add(f, STR("apiVersion"), text);
    cel_fields_add(f, STR("kind"), text);
    cel_fields_add(f, STR("metadata"), object_of(&metadata));
}

static bool has_type(const struct structural *s, const char *name, enum structural_type type)
{
    const struct structural_property *p = structural_property(s, str_of(name));
    return p && p->schema->type == type;
}

/* Returns whether a schema declares all that add_identity adds, in which case rules see its own declarations. */
static bool declares_identity(const struct structural *s)
{
    const struct structural *metadata = structural_field(s, STR("metadata"));
    return has_type(s, "apiVersion", STRUCTURAL_STRING) && has_type(s, "kind", STRUCTURAL_STRING) &&
           has_type(s, "metadata", STRUCTURAL_OBJECT) &&
           has_type(metadata, "name", STRUCTURAL_STRING) &&
           has_type(metadata, "generateName", STRUCTURAL_STRING);
}

static struct sized convert_object(struct arena *a, const struct structural *s, bool is_root)
{
    size_t room = 2 * (size_t)s->property_count + 3;
    struct cel_fields f = {a, arena_array(a, struct cel_field, room), 0};
    uint64_t smallest = 2;
    lookup_auto struct lookup required =
        lookup_texts(s->rules ? s->rules->required : (struct mp){0});
    bool adds_identity = is_root && !declares_identity(s);
    if (adds_identity) add_identity(&f);
    for (uint32_t i = 0; i < s->property_count; i++) {
        const struct structural_property *p = &s->properties[i];
        if (adds_identity && structural_is_object_field(p->name)) continue;
        struct sized field = convert(a, p->schema, p->schema->embedded);
        if (!field.type) continue;
        cel_fields_add(&f, p->name, field.type);
        if (p->schema->default_value.type == MP_END &&
            lookup_find(&required, p->name) != LOOKUP_NONE)
            smallest += p->name.n + field.smallest + 4;
    }
    struct cel_type *object = object_of(&f);
    object->smallest = smallest < UINT32_MAX ? (uint32_t)smallest : UINT32_MAX;
    return (struct sized){object, smallest};
}

static struct sized convert(struct arena *a, const struct structural *s, bool is_root)
{
    switch (s->type) {
    case STRUCTURAL_INT_OR_STRING:
        return make(a, CEL_DYN, 1,
                    s->rules && s->rules->max_length >= 0 ? 4 * (uint64_t)s->rules->max_length
                                                          : REQUEST_MAX);
    case STRUCTURAL_OBJECT:
        if (s->additional && !s->property_count && !is_root) return convert_map(a, s);
        return convert_object(a, s, is_root);
    case STRUCTURAL_ARRAY:
        return convert_array(a, s);
    case STRUCTURAL_STRING:
        return convert_string(a, s);
    case STRUCTURAL_INTEGER:
        return make(a, CEL_INT, 1, 0);
    case STRUCTURAL_NUMBER:
        return make(a, CEL_DOUBLE, 1, 0);
    case STRUCTURAL_BOOLEAN:
        return make(a, CEL_BOOL, 4, 0);
    default:
        return (struct sized){0};
    }
}

const struct cel_type *cel_schema_type(struct arena *memory, const struct structural *schema,
                                       bool is_root)
{
    return convert(memory, schema, is_root).type;
}
