/* Derives a type tree, like those of the built-in kinds, from the compiled schema of a CRD. */
#include "kube/crd/definition_type.h"

#include "base/buf.h"
#include "proto/schema/schema_tables.h"

#include <stdlib.h>

static const struct type *build_type(struct arena *memory, const struct structural *s,
                                     const char *name, bool is_root);

static enum scalar scalar_type(const struct structural *s)
{
    switch (s->type) {
    case STRUCTURAL_STRING:
        return SCALAR_STRING;
    case STRUCTURAL_INTEGER:
        return SCALAR_INT64;
    case STRUCTURAL_NUMBER:
        return SCALAR_DOUBLE;
    case STRUCTURAL_BOOLEAN:
        return SCALAR_BOOL;
    case STRUCTURAL_INT_OR_STRING:
        return SCALAR_INT_OR_STRING;
    default: /* This includes lists of lists, which struct field cannot express. */
        return SCALAR_ANY;
    }
}

static bool is_map(const struct structural *s)
{
    return s->type == STRUCTURAL_OBJECT &&
           (s->additional || s->additional_any || s->additional_none) && !s->property_count;
}

static bool is_object(const struct structural *s)
{
    return s && s->type == STRUCTURAL_OBJECT && !is_map(s);
}

/* Sets the element type of the list or map field `f` from the element schema `s`. */
static void set_element_type(struct arena *memory, const struct structural *s, const char *name,
                             struct field *f)
{
    if (is_object(s))
        f->type = build_type(memory, s, name, s->embedded);
    else
        f->scalar = s ? scalar_type(s) : SCALAR_ANY;
}

static const char *join_keys(struct arena *memory, struct mp names)
{
    buf_auto struct buf text = BUF_INIT;
    mp_each(it, names) {
        if (text.len) buf_putc(&text, ',');
        buf_append(&text, mp_str(it.value).p, mp_str(it.value).n);
    }
    return text.len ? arena_text(memory, buf_str(&text)) : NULL;
}

static const char *join_path(struct arena *memory, const char *name, struct str field)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "%s.%.*s", name, STR_ARGS(field));
    return arena_text(memory, buf_str(&text));
}

static void set_list_type(struct arena *memory, const struct structural *s, const char *name,
                          struct field *f)
{
    static const char *const types[] = {
        [STRUCTURAL_ATOMIC] = "atomic", [STRUCTURAL_SET] = "set", [STRUCTURAL_MAP] = "map"};
    f->shape = SHAPE_LIST;
    f->list_type = types[s->list];
    if (s->list == STRUCTURAL_MAP) f->list_keys = join_keys(memory, s->list_keys);
    set_element_type(memory, s->items, name, f);
}

static void build_field(struct arena *memory, const struct structural *s, struct str name,
                        const char *outer, struct field *f)
{
    *f = (struct field){.name = arena_text(memory, name), .shape = SHAPE_SCALAR};
    const char *full = join_path(memory, outer, name);
    if (s->map_atomic) f->list_type = "atomic";
    if (s->type == STRUCTURAL_ARRAY) {
        set_list_type(memory, s, full, f);
    } else if (is_map(s)) {
        f->shape = SHAPE_MAP;
        set_element_type(memory, s->additional, full, f);
    } else if (is_object(s)) {
        f->shape = SHAPE_OBJECT;
        f->type = build_type(memory, s, full, s->embedded);
    } else {
        f->scalar = scalar_type(s);
    }
}

static int by_name(const void *a, const void *b)
{
    const struct field *x = a, *y = b;
    return strcmp(x->name, y->name);
}

/* Adds apiVersion, kind and metadata, which every object has, and returns their number. They override whatever the
 * schema says about these fields. */
static unsigned add_object_fields(struct field *out)
{
    out[0] = (struct field){.name = "apiVersion", .shape = SHAPE_SCALAR, .scalar = SCALAR_STRING};
    out[1] = (struct field){.name = "kind", .shape = SHAPE_SCALAR, .scalar = SCALAR_STRING};
    out[2] = (struct field){
        .name = "metadata", .shape = SHAPE_OBJECT, .type = type_by_name("apis.meta.v1.ObjectMeta")};
    return 3;
}

/* The type records scalar defaults because server-side apply needs the defaults of the keys that identify list items.
 * Documents get their defaults from structural_default instead. */
static void add_defaults(struct arena *memory, const struct structural *s, struct type *t)
{
    struct type_default *defaults = arena_array(memory, struct type_default, t->field_count);
    for (unsigned i = 0; i < t->field_count; i++) {
        const struct field *f = &t->fields[i];
        const struct structural_property *p = structural_property(s, str_of(f->name));
        struct str default_value = p ? p->schema->default_value.raw : (struct str){0};
        if (f->shape != SHAPE_SCALAR || !default_value.n || default_value.n > UINT16_MAX) continue;
        defaults[t->default_count++] = (struct type_default){
            .field = f, .bytes = default_value.p, .len = (uint16_t)default_value.n};
    }
    t->defaults = defaults;
}

static const struct type *build_type(struct arena *memory, const struct structural *s,
                                     const char *name, bool is_root)
{
    struct type *t = arena_new_of(memory, struct type);
    struct field *fields = arena_array(memory, struct field, s->property_count + 3);
    unsigned count = is_root ? add_object_fields(fields) : 0;
    for (uint32_t i = 0; i < s->property_count; i++) {
        if (is_root && structural_is_object_field(s->properties[i].name)) continue;
        build_field(memory, s->properties[i].schema, s->properties[i].name, name, &fields[count++]);
    }
    qsort(fields, count, sizeof *fields, by_name);
    *t = (struct type){.name = name, .fields = fields, .field_count = (uint16_t)count};
    t->atomic = s->map_atomic;
    add_defaults(memory, s, t);
    return t;
}

const struct type *definition_type(struct arena *memory, const struct structural *s,
                                   const char *name)
{
    return build_type(memory, s, name, true);
}
