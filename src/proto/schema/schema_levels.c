#include "proto/schema/schema_levels.h"

#include "proto/schema/schema_tables.h"

struct fitting {
    uint64_t level;
    struct buf *out;
    struct level_fit result;
};

static const struct schema_level *level_row(const struct type *type, const struct field *field)
{
    for (const struct schema_level *row = schema_levels; row < schema_levels + schema_level_count;
         row++)
        if (row->type == type && row->field == field) return row;
    return NULL;
}

static bool type_exceeds_level(const struct type *type, uint64_t level)
{
    return type && schema_type_levels[type - schema_types] > level;
}

uint64_t schema_kind_level(const struct kind *kind)
{
    const struct schema_level *row = kind->custom ? NULL : level_row(kind->versions[0].type, NULL);
    return row ? row->level : 0;
}

bool schema_kind_exceeds_level(const struct kind *kind, uint64_t level)
{
    return !kind->custom && type_exceeds_level(kind->versions[0].type, level);
}

/* Returns whether the value is to be left out, and notes it if it must be refused instead. */
static bool fitting_drops(struct fitting *f, const struct schema_level *row, struct mp value)
{
    if (!row || row->level <= f->level) return false;
    bool matches = !row->value.n || str_eq(value.raw, row->value);
    if (matches && row->drops) return f->result.has_dropped = true;
    if (matches || row->drops) {
        f->result.refused = row;
        f->result.refused_value = value;
    }
    return false;
}

/* Appends an object of this type, or a list or map of such objects. */
static void fitting_put(struct fitting *f, const struct type *type, enum field_shape shape,
                        struct mp value)
{
    if (!type_exceeds_level(type, f->level) ||
        value.type != (shape == SHAPE_LIST ? MP_ARRAY : MP_MAP)) {
        mp_put(f->out, value);
        return;
    }
    size_t mark = mp_begin(f->out);
    uint32_t count = 0;
    mp_each(it, value) {
        const struct field *field = shape == SHAPE_OBJECT ? type_field(type, it.key) : NULL;
        if (field && fitting_drops(f, level_row(type, field), it.value)) continue;
        if (it.map) mp_put_str(f->out, it.key);
        if (field)
            fitting_put(f, field->type, field->shape, it.value);
        else
            fitting_put(f, shape == SHAPE_OBJECT ? NULL : type, SHAPE_OBJECT, it.value);
        count++;
    }
    if (shape == SHAPE_LIST)
        mp_end_array(f->out, mark, count);
    else
        mp_end_map(f->out, mark, count);
}

struct level_fit schema_fit_level(const struct kind *kind, bool is_status, struct mp doc,
                                  uint64_t level, struct buf *out)
{
    struct fitting f = {.level = level, .out = out};
    const struct type *type = kind->versions[0].type;
    if (is_status) {
        const struct field *status = type_field(type, STR("status"));
        type = status ? status->type : NULL;
    }
    fitting_put(&f, type, SHAPE_OBJECT, doc);
    return f.result;
}
