#include "proto/schema/schema_plain.h"

#include "base/mem.h"

#include <stdlib.h>

static bool is_zero(struct mp v)
{
    switch (v.type) {
    case MP_END:
    case MP_NIL:
        return true;
    case MP_STR:
        return !v.s.n;
    case MP_INT:
        return !v.i;
    case MP_BOOL:
        return !v.b;
    case MP_DOUBLE:
        return v.d == 0;
    default:
        return false;
    }
}

static bool is_missing(const struct field *f, struct mp v)
{
    if (f->shape == SHAPE_LIST || f->shape == SHAPE_MAP)
        return (v.type != MP_ARRAY && v.type != MP_MAP) || !v.count;
    if (f->type || f->proto_presence) return v.type == MP_END || v.type == MP_NIL;
    return is_zero(v);
}

/* Appends the zero value of a field that is written even when it is missing. */
static void put_zero(const struct field *f, enum plain_form form, struct buf *out)
{
    bool number = f->scalar == SCALAR_INT32 || f->scalar == SCALAR_INT64 ||
                  f->scalar == SCALAR_DOUBLE || f->scalar == SCALAR_INT_OR_STRING;
    if (f->shape == SHAPE_LIST || f->shape == SHAPE_MAP || f->scalar == SCALAR_TIME)
        mp_put_nil(out);
    else if (f->type)
        schema_plain(f->type, (struct mp){0}, form, out);
    else if (f->scalar == SCALAR_BOOL)
        mp_put_bool(out, false);
    else if (number)
        mp_put_int(out, 0);
    else
        mp_put_z(out, "");
}

static void put_element(const struct field *f, struct mp v, enum plain_form form, struct buf *out)
{
    if (f->type)
        schema_plain(f->type, v, form, out);
    else
        mp_put(out, v);
}

struct pair {
    struct str key;
    struct mp value;
};

static int by_key(const void *left, const void *right)
{
    return str_cmp(((const struct pair *)left)->key, ((const struct pair *)right)->key);
}

static void put_map(const struct field *f, struct mp map, enum plain_form form, struct buf *out)
{
    mem_auto struct pair *pairs = mem_alloc(map.count * sizeof *pairs);
    uint32_t n = 0;
    for (struct mp_iter it = mp_items(map); n < map.count && mp_iter_next(&it);)
        pairs[n++] = (struct pair){it.key, it.value};
    qsort(pairs, n, sizeof *pairs, by_key);
    mp_put_map(out, n);
    for (uint32_t i = 0; i < n; i++) {
        mp_put_str(out, pairs[i].key);
        put_element(f, pairs[i].value, form, out);
    }
}

static void put_value(const struct field *f, struct mp v, enum plain_form form, struct buf *out)
{
    if (f->shape == SHAPE_MAP && v.type == MP_MAP) {
        put_map(f, v, form, out);
    } else if (f->shape == SHAPE_LIST && v.type == MP_ARRAY) {
        mp_put_array(out, v.count);
        mp_each(it, v) put_element(f, it.value, form, out);
    } else {
        put_element(f, v, form, out);
    }
}

static bool is_always_written(const struct field *f, enum plain_form form)
{
    return f->always_present || (form == PLAIN_LEGACY && strcmp(f->name, "creationTimestamp") == 0);
}

void schema_plain(const struct type *type, struct mp doc, enum plain_form form, struct buf *out)
{
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    for (unsigned i = 0; i < type->field_count; i++) {
        const struct field *f = &type->fields[i];
        struct mp v = mp_get(doc, f->name);
        bool missing = is_missing(f, v);
        if (missing && !is_always_written(f, form)) continue;
        mp_put_z(out, f->name);
        if (missing)
            put_zero(f, form, out);
        else
            put_value(f, v, form, out);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}
