/* Converts a document by walking it along two type trees at once, that of an API version and that of the stored form,
 * and applying the entries of conversions.tsv. */
#include "kube/conversion/convert.h"
#include "base/mem.h"
#include "proto/schema/schema_tables.h"

struct conversion_walk {
    enum conversion how;
    /* The types of the current object in the API version and in the stored form. */
    const struct type *type, *stored;
};

static void convert_object(const struct conversion_walk *w, struct mp v, struct buf *out);

static convert_fn *convert_function(const struct type *t)
{
    for (unsigned i = 0; i < t->conversion_count; i++)
        if (t->conversions[i].convert) return t->conversions[i].convert;
    return NULL;
}

/* Returns the conversion entry for a field of the API version, or NULL if the field has the same name in the stored
 * form. */
static const struct type_conversion *find_conversion(const struct type *t, struct str name)
{
    for (unsigned i = 0; i < t->conversion_count; i++)
        if (t->conversions[i].field && str_is(name, t->conversions[i].field->name))
            return &t->conversions[i];
    return NULL;
}

static struct str name_in_version(const struct type *t, struct str stored)
{
    for (unsigned i = 0; i < t->conversion_count; i++) {
        const struct type_conversion *entry = &t->conversions[i];
        if (entry->field && !entry->outer && str_is(stored, entry->stored))
            return str_of(entry->field->name);
    }
    return stored;
}

static bool is_nested_object(const struct type *t, struct str stored)
{
    for (unsigned i = 0; i < t->conversion_count; i++)
        if (t->conversions[i].outer && str_is(stored, t->conversions[i].outer)) return true;
    return false;
}

/* Appends the converted value of a field. `f` describes the field in the API version, and `stored` describes it in the
 * stored form. */
static void convert_field(enum conversion how, const struct field *f, const struct field *stored,
                          struct mp v, struct buf *out)
{
    bool deep = f && f->type && f->type->conversions_below && stored && stored->type;
    struct conversion_walk below = {how, deep ? f->type : NULL, deep ? stored->type : NULL};
    if (deep && f->shape == SHAPE_OBJECT) {
        convert_object(&below, v, out);
    } else if (deep && f->shape == SHAPE_LIST && v.type == MP_ARRAY) {
        mp_put_array(out, v.count);
        mp_each(it, v) convert_object(&below, it.value, out);
    } else if (deep && f->shape == SHAPE_MAP && v.type == MP_MAP) {
        mp_put_map(out, v.count);
        mp_each(it, v) {
            mp_put_str(out, it.key);
            convert_object(&below, it.value, out);
        }
    } else {
        mp_put(out, v);
    }
}

static const struct field *find_nested_field(const struct type *stored,
                                             const struct type_conversion *entry)
{
    const struct field *outer = type_field(stored, str_of(entry->outer));
    return outer && outer->type ? type_field(outer->type, str_of(entry->stored)) : NULL;
}

/* Appends the nested objects that exist only in the stored form, filled with the fields of the API version that move
 * into them. Returns how many objects it appended. */
static uint32_t convert_nest(const struct conversion_walk *w, struct mp v, struct buf *out)
{
    const struct type *t = w->type;
    uint32_t outers = 0;
    for (unsigned i = 0; i < t->conversion_count; i++) {
        const char *outer = t->conversions[i].outer;
        bool done = false;
        for (unsigned j = 0; j < i && outer; j++)
            done |= t->conversions[j].outer && !strcmp(t->conversions[j].outer, outer);
        if (!outer || done) continue;
        uint32_t count = 0;
        size_t start = out->len;
        mp_put_z(out, outer);
        size_t mark = mp_begin(out);
        for (unsigned j = i; j < t->conversion_count; j++) {
            const struct type_conversion *entry = &t->conversions[j];
            struct mp value = entry->field ? mp_get(v, entry->field->name) : (struct mp){0};
            if (!entry->outer || strcmp(entry->outer, outer) != 0 || value.type == MP_END) continue;
            mp_put_z(out, entry->stored);
            convert_field(TO_STORED, entry->field, find_nested_field(w->stored, entry), value, out);
            count++;
        }
        mp_end_map(out, mark, count);
        if (!count) out->len = start;
        outers += count > 0;
    }
    return outers;
}

/* Reverses convert_nest by appending the fields of the nested object `outer` directly to its parent. Returns how many
 * fields it appended. */
static uint32_t convert_flatten(const struct conversion_walk *w, struct str outer, struct mp v,
                                struct buf *out)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < w->type->conversion_count; i++) {
        const struct type_conversion *entry = &w->type->conversions[i];
        if (!entry->outer || !str_is(outer, entry->outer)) continue;
        struct mp value = mp_get(v, entry->stored);
        if (value.type == MP_END) continue;
        mp_put_z(out, entry->field->name);
        convert_field(FROM_STORED, entry->field, find_nested_field(w->stored, entry), value, out);
        count++;
    }
    return count;
}

static uint32_t convert_fields_to_stored(const struct conversion_walk *w, struct mp v,
                                         struct buf *out)
{
    uint32_t count = 0;
    mp_each(it, v) {
        const struct type_conversion *entry = find_conversion(w->type, it.key);
        if (entry && entry->outer) continue;
        struct str stored = entry ? str_of(entry->stored) : it.key;
        mp_put_str(out, stored);
        convert_field(TO_STORED, type_field(w->type, it.key), type_field(w->stored, stored),
                      it.value, out);
        count++;
    }
    return count + convert_nest(w, v, out);
}

/* Fields that the API version does not have are omitted, unless the type has a conversion function, which may have
 * produced them. */
static uint32_t convert_fields_from_stored(const struct conversion_walk *w, struct mp v,
                                           struct buf *out)
{
    uint32_t count = 0;
    bool exact = !convert_function(w->type);
    mp_each(it, v) {
        if (is_nested_object(w->type, it.key)) {
            count += convert_flatten(w, it.key, it.value, out);
            continue;
        }
        struct str name = name_in_version(w->type, it.key);
        const struct field *f = type_field(w->type, name);
        if (!f && exact) continue;
        mp_put_str(out, name);
        convert_field(FROM_STORED, f, type_field(w->stored, it.key), it.value, out);
        count++;
    }
    return count;
}

static void convert_fields(const struct conversion_walk *w, struct mp v, struct buf *out)
{
    size_t mark = mp_begin(out);
    mp_end_map(
        out, mark,
        (w->how == TO_STORED ? convert_fields_to_stored : convert_fields_from_stored)(w, v, out));
}

/* A conversion function expects the members of its object to be in the stored form. It therefore runs after the members
 * have been converted to the stored form, and before they are converted from it. */
static void convert_object(const struct conversion_walk *w, struct mp v, struct buf *out)
{
    convert_fn *function = convert_function(w->type);
    buf_auto struct buf between = BUF_INIT;
    if (v.type != MP_MAP) {
        mp_put(out, v);
    } else if (!function) {
        convert_fields(w, v, out);
    } else if (w->how == TO_STORED) {
        convert_fields(w, v, &between);
        function(TO_STORED, mp_read_buf(&between), out);
    } else {
        function(FROM_STORED, v, &between);
        convert_fields(w, mp_read_buf(&between), out);
    }
}

void convert_value_to(const struct type *type, const struct type *stored, struct mp v,
                      struct buf *out)
{
    convert_object(&(struct conversion_walk){TO_STORED, type, stored}, v, out);
}

void convert_value_from(const struct type *type, const struct type *stored, struct mp v,
                        struct buf *out)
{
    convert_object(&(struct conversion_walk){FROM_STORED, type, stored}, v, out);
}

void convert_to_stored(const struct kind_version *v, struct mp doc, struct buf *out)
{
    convert_value_to(v->type, v->kind->versions[0].type, doc, out);
}

void convert_from_stored(const struct kind_version *v, struct mp doc, struct buf *out)
{
    convert_value_from(v->type, v->kind->versions[0].type, doc, out);
}

/* Consumes the next component of a dotted path and returns its name. Sets *index to the "[...]" suffix of the
 * component, if it has one. */
static struct str field_step(const char **rest, struct str *index)
{
    const char *p = *rest;
    size_t whole = strcspn(p, "."), name = strcspn(p, ".[");
    *index = (struct str){p + name, whole - name};
    *rest = p + whole + (p[whole] == '.');
    return (struct str){p, name};
}

void convert_field_name(const struct kind_version *v, const char *field, struct buf *out)
{
    static const char *const backend[][2] = {{"service.name", "serviceName"},
                                             {"service.port.name", "servicePort"},
                                             {"service.port.number", "servicePort"}};
    const struct type *t = v->type;
    while (*field && t && !convert_function(t)) {
        struct str index, stored = field_step(&field, &index);
        struct str name = name_in_version(t, stored);
        const struct field *f = type_field(t, name);
        buf_append(out, name.p, name.n);
        buf_append(out, index.p, index.n);
        if (*field) buf_putc(out, '.');
        t = f ? f->type : NULL;
    }
    for (size_t i = 0; t && i < COUNT_OF(backend); i++)
        if (!strcmp(field, backend[i][0])) field = backend[i][1];
    buf_puts(out, field);
}

uint32_t convert_put_except(struct mp object, const char *const *keys, struct buf *out)
{
    uint32_t count = 0;
    mp_each(it, object) {
        const char *const *key = keys;
        while (*key && !str_is(it.key, *key)) key++;
        if (*key) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    return count;
}
