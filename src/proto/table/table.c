#include "proto/table/table.h"

#include "proto/record/record.h"
#include "proto/table/table_layout.h"

/* Kubernetes has removed one column: the Secrets of a service account. */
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

void table_put_columns(const struct kind *kind, bool without_legacy, struct buf *json)
{
    static const struct column plain[] = {
        {"Name", "string", "name", "The object's name within its namespace", 0},
        {"Created At", "date", "", "When the object was created", 0},
    };
    const struct column *columns = kind->column_count ? kind->columns : plain;
    unsigned count = kind->column_count ? kind->column_count : 2;
    record_list_auto struct record_list list = {0};
    for (const struct column *c = columns; c < columns + count; c++) {
        if (without_legacy && column_is_legacy(kind, c)) continue;
        record_list_add_json(&list, RECORD(FIELD_TEXT("name", c->name), FIELD_TEXT("type", c->type),
                                           FIELD_TEXT("format", c->format),
                                           FIELD_TEXT("description", c->description),
                                           FIELD_INT("priority", c->priority)));
    }
    record_write_json(json, FIELD_LIST(NULL, &list));
}
