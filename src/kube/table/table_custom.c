/* Writes the table cells of custom resources by evaluating the JSONPaths of the CRD's printer columns. */
#include "kube/crd/jsonpath.h"
#include "kube/crd/served.h"
#include "kube/table/table.h"
#include "proto/codec/json.h"
#include "proto/scalar/timefmt.h"

#include <math.h>

static void cell_put_age(struct mp v, int64_t now_s, struct buf *json)
{
    int64_t us;
    buf_auto struct buf age = BUF_INIT;
    if (time_parse(mp_str(v), &us))
        time_put_age(now_s - us / 1000000, &age);
    else
        buf_puts(&age, "<invalid>");
    json_write_str(buf_str(&age), json);
}

/* Writes any value as a string cell. A string is written unchanged, and any other value as its JSON text. */
static void cell_put_text(struct mp v, struct buf *json)
{
    buf_auto struct buf text = BUF_INIT;
    if (v.type != MP_STR) json_write(v, &text);
    json_write_str(v.type == MP_STR ? v.s : buf_str(&text), json);
}

static void cell_put(const char *type, struct mp v, int64_t now_s, struct buf *json)
{
    bool number = v.type == MP_INT || v.type == MP_UINT || v.type == MP_DOUBLE;
    if (v.type == MP_END || v.type == MP_NIL)
        buf_puts(json, "null");
    else if (!strcmp(type, "string"))
        cell_put_text(v, json);
    else if (!strcmp(type, "date") && v.type == MP_STR)
        cell_put_age(v, now_s, json);
    else if (!strcmp(type, "integer") && v.type == MP_DOUBLE)
        buf_printf(json, "%.0f", trunc(v.d));
    else if ((!strcmp(type, "integer") || !strcmp(type, "number")) && number)
        json_write(v, json);
    else if (!strcmp(type, "boolean") && v.type == MP_BOOL)
        json_write(v, json);
    else
        buf_puts(json, "null");
}

void table_put_custom_cells(const struct definition_version *v, const struct object *o,
                            int64_t now_s, struct buf *json)
{
    buf_auto struct buf doc = BUF_INIT;
    served_put_doc(o, &v->served, &doc);
    struct mp root = mp_read_buf(&doc);
    buf_putc(json, '[');
    json_write_str(object_name(o), json);
    for (unsigned i = 1; i < v->kind.column_count; i++) {
        struct mp found = v->cells[i] ? jsonpath_first(v->cells[i], root) : (struct mp){0};
        buf_putc(json, ',');
        cell_put(v->kind.columns[i].type, found, now_s, json);
    }
    buf_putc(json, ']');
}
