#include "kube/table/table.h"

#include "base/mem.h"
#include "kube/table/table_layout.h"
#include "proto/record/record.h"

/* The only column that Kubernetes has removed is the Secrets column of ServiceAccounts. */
static bool column_is_legacy(const struct kind *kind, const struct column *c)
{
    return kind == kind_serviceaccount && strcmp(c->name, "Secrets") == 0;
}

void table_put_cells(struct table *t, const struct object *o, struct buf *json)
{
    struct table_row r = {t, o, json, false};
    if (t->kind != o->id->kind) {
        t->kind = o->id->kind;
        t->layout = table_layout_of(t->kind, t->without_legacy);
    }
    t->completed = NULL;
    buf_putc(json, '[');
    table_layout_write(&r, t->layout);
    buf_putc(json, ']');
}

static void add_column(struct record_list *list, const struct column *c)
{
    record_list_add_json(list, RECORD(FIELD_TEXT("name", c->name), FIELD_TEXT("type", c->type),
                                      FIELD_TEXT("format", c->format),
                                      FIELD_TEXT("description", c->description),
                                      FIELD_INT("priority", c->priority)));
}

void table_put_columns(const struct kind *kind, bool without_legacy, struct buf *json)
{
    static const struct column plain[] = {
        {.name = "Name",
         .type = "string",
         .format = "name",
         .description = "The object's name within its namespace"},
        {.name = "Created At",
         .type = "date",
         .format = "",
         .description = "When the object was created"},
    };
    const struct column *columns = kind->column_count ? kind->columns : plain;
    unsigned count = kind->column_count ? kind->column_count : 2;
    record_list_auto struct record_list list = {0};
    for (const struct column *c = columns; c < columns + count; c++)
        if (!without_legacy || !column_is_legacy(kind, c)) add_column(&list, c);
    record_write_json(json, FIELD_LIST(NULL, &list));
}

void table_put_scale_columns(struct buf *json)
{
    static const struct column columns[] = {
        {.name = "Name",
         .type = "string",
         .format = "",
         .description = "The object's name within its namespace"},
        {.name = "Desired",
         .type = "integer",
         .format = "",
         .description = "How many replicas the object should have"},
        {.name = "Available",
         .type = "integer",
         .format = "",
         .description = "How many replicas it has"},
        {.name = "Age",
         .type = "string",
         .format = "",
         .description = "How long ago the object was created"},
    };
    record_list_auto struct record_list list = {0};
    for (size_t i = 0; i < COUNT_OF(columns); i++) add_column(&list, &columns[i]);
    record_write_json(json, FIELD_LIST(NULL, &list));
}

void table_put_scale_cells(struct table *t, const struct object *o, struct mp scale,
                           struct buf *json)
{
    struct table_row r = {t, o, json, false};
    buf_putc(json, '[');
    table_cell(&r, object_name(o));
    table_cell_int(&r, mp_i64(mp_path(scale, "spec.replicas"), 0));
    table_cell_int(&r, mp_i64(mp_path(scale, "status.replicas"), 0));
    table_cell_age(&r);
    buf_putc(json, ']');
}
