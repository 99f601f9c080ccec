#include "kube/table/table_layout.h"

#include "proto/scalar/timefmt.h"

static struct mp layout_last_true_condition(struct mp conditions)
{
    struct mp type = {0};
    mp_each(it, conditions)
        if (mp_is(mp_get(it.value, "status"), "True")) type = mp_get(it.value, "type");
    return type;
}

static void layout_put_resource(struct mp resource, struct buf *out)
{
    struct str group = mp_str(mp_get(resource, "group"));
    table_put_text(out, mp_get(resource, "resource"));
    if (group.n) buf_printf(out, ".%.*s", STR_ARGS(group));
}

/* Writes a cell in one of the formats that produce a string. */
static void layout_cell_text(struct table_row *r, const struct cell *cell, struct mp v)
{
    struct buf text buf_auto = BUF_INIT;
    enum cell_format format = cell->format;
    if (format == CELL_TEXT && v.type == MP_STR)
        buf_append(&text, v.s.p, v.s.n);
    else if (format == CELL_TEXT && v.type != MP_END)
        buf_printf(&text, "%lld", (long long)mp_i64(v, 0));
    else if (format == CELL_TRUE_FALSE && v.type != MP_END)
        buf_puts(&text, mp_bool(v, false) ? "True" : "False");
    else if (format == CELL_BOOL_TEXT && v.type != MP_END)
        buf_puts(&text, mp_bool(v, false) ? "true" : "false");
    else if (format == CELL_ITEMS)
        table_join(&text, v, NULL);
    else if (format == CELL_LABELS)
        table_put_labels(v, &text);
    else if (format == CELL_SELECTOR)
        table_put_selector(v, &text);
    else if (format == CELL_SINCE && v.type == MP_STR)
        table_put_since(r, v, &text);
    else if (format == CELL_NAMES || format == CELL_IMAGES)
        table_join(&text, mp_get(v, "containers"), format == CELL_NAMES ? "name" : "image");
    else if (format == CELL_CONDITION)
        table_put_text(&text, layout_last_true_condition(v));
    else if (format == CELL_RESOURCE)
        layout_put_resource(v, &text);
    table_cell_buf(r, &text, cell->fallback ? cell->fallback : "");
}

static void layout_cell_created(struct table_row *r)
{
    char created[TIME_TEXT];
    time_format_s(r->o->id->created_s, created);
    table_cell_z(r, created);
}

void table_layout_write(struct table_row *r, const struct cell *cell)
{
    for (; cell->format != CELL_END; cell++) {
        const char *path = cell->path ? cell->path : "";
        bool status = !strncmp(path, "status.", 7);
        struct mp v = {0};
        if (*path) v = status ? table_status(r, path + 7) : table_body(r, path);
        if (cell->format == CELL_NAME)
            table_cell(r, object_name(r->o));
        else if (cell->format == CELL_AGE)
            table_cell_age(r);
        else if (cell->format == CELL_CREATED)
            layout_cell_created(r);
        else if (cell->format == CELL_INT && (v.type != MP_END || !cell->fallback))
            table_cell_int(r, mp_i64(v, 0));
        else if (cell->format == CELL_BOOL)
            table_cell_bool(r, mp_bool(v, false));
        else if (cell->format == CELL_COUNT)
            table_cell_int(r, v.type == MP_ARRAY || v.type == MP_MAP ? (int64_t)v.count : 0);
        else if (cell->format == CELL_CODE)
            cell->put(r);
        else
            layout_cell_text(r, cell, v);
    }
}
