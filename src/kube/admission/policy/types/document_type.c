#include "kube/admission/policy/types/document_type.h"

#include "kube/cel/fields.h"

static const struct cel_type *scalar_type(uint8_t scalar)
{
    static const enum cel_kind kinds[] = {
        [SCALAR_STRING] = CEL_STRING,   [SCALAR_INT32] = CEL_INT,
        [SCALAR_INT64] = CEL_INT,       [SCALAR_BOOL] = CEL_BOOL,
        [SCALAR_DOUBLE] = CEL_DOUBLE,   [SCALAR_BYTES] = CEL_BYTES,
        [SCALAR_TIME] = CEL_TIMESTAMP,  [SCALAR_MICROTIME] = CEL_TIMESTAMP,
        [SCALAR_QUANTITY] = CEL_STRING, [SCALAR_INT_OR_STRING] = CEL_DYN,
        [SCALAR_ANY] = CEL_DYN,
    };
    return cel_type_of(kinds[scalar]);
}

static const struct cel_type *field_type(struct document_types *all, const struct field *f)
{
    const struct cel_type *item = f->type ? document_type(all, f->type) : scalar_type(f->scalar);
    if (f->shape == SHAPE_LIST) return cel_type_list(all->memory, item);
    if (f->shape == SHAPE_MAP) return cel_type_map(all->memory, cel_type_of(CEL_STRING), item);
    return item;
}

const struct cel_type *document_type(struct document_types *all, const struct type *type)
{
    struct cel_type *t = map_get(&all->made, &type, sizeof(struct type *));
    if (t) return t;
    const struct type **key = arena_new_of(all->memory, const struct type *);
    struct cel_fields fields = {
        all->memory, arena_array(all->memory, struct cel_field, 2 * (size_t)type->field_count), 0};
    t = arena_new_of(all->memory, struct cel_type);
    *key = type;
    map_put(&all->made, key, sizeof(struct type *), t);
    for (unsigned i = 0; i < type->field_count; i++)
        cel_fields_add(&fields, str_of(type->fields[i].name), field_type(all, &type->fields[i]));
    cel_fields_sort(&fields);
    *t = (struct cel_type){.kind = CEL_OBJECT, .fields = fields.items, .field_count = fields.count};
    return t;
}
