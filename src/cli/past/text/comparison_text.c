#include "cli/past/text/comparison_text.h"

#include "cli/past/text/releases_text.h"
#include "terminal/local_time.h"
#include "terminal/who.h"

enum { COMPARED_WIDTH = 40 };

static void put_side_value(struct mp side, bool is_whole, struct buf *out)
{
    if (!is_whole)
        value_text(mp_get(side, "value"), out);
    else if (mp_bool(mp_get(side, "exists"), false))
        buf_puts(out, "exists");
    else if (mp_bool(mp_get(side, "neverCreated"), false))
        buf_puts(out, "never created");
    else
        buf_puts(out, mp_get(side, "change").type == MP_STR ? "deleted" : "missing");
}

static void put_side_author(struct grid *g, struct mp side, const struct changes_style *style)
{
    buf_auto struct buf time = BUF_INIT, who = BUF_INIT;
    struct mp release = mp_get(side, "release");
    struct str when = mp_str(mp_get(side, "time"));
    put_local_text(style->zone, when.n ? when : STR("-"), &time);
    who_put(side, style->wide, &who);
    if (release.type == MP_MAP) {
        buf_puts(&who, " (");
        release_put_short(release, &who);
        buf_putc(&who, ')');
    }
    grid_cell(g, GRID_DIM, buf_str(&time));
    grid_cell(g, GRID_YELLOW, who.len ? buf_str(&who) : STR("-"));
}

static void put_field_rows(struct grid *g, struct mp item, struct mp field,
                           const struct changes_style *style)
{
    buf_auto struct buf object = BUF_INIT, first = BUF_INIT, second = BUF_INIT;
    struct str path = mp_str(mp_get(field, "path")), ns = mp_str(mp_get(item, "namespace"));
    struct mp sides = mp_get(field, "sides");
    put_object_name(item, &object);
    put_side_value(mp_at(sides, 0), !path.n, &first);
    put_side_value(mp_at(sides, 1), !path.n, &second);
    if (!style->wide) values_shorten(&first, &second, COMPARED_WIDTH);
    for (uint32_t k = 0; k < 2; k++) {
        enum grid_style repeated = k ? GRID_DIM : GRID_PLAIN;
        if (style->namespaces) grid_cell(g, repeated, ns.n ? ns : STR(""));
        grid_cell(g, repeated, buf_str(&object));
        grid_cell(g, repeated, path.n ? path : STR("(object)"));
        grid_cell(g, GRID_BOLD, mp_str(mp_get(mp_at(sides, k), "cluster")));
        grid_cell(g, k ? GRID_GREEN : GRID_RED, buf_str(k ? &second : &first));
        put_side_author(g, mp_at(sides, k), style);
        grid_end_row(g);
    }
}

void comparison_put(struct grid *g, struct mp items, const struct changes_style *style)
{
    GRID_TITLES(g, style->namespaces ? "NAMESPACE" : NULL, "OBJECT", "FIELD", "CLUSTER", "VALUE",
                "SINCE", "WHO");
    mp_each(it, items)
        mp_each(field, mp_get(it.value, "fields")) put_field_rows(g, it.value, field.value, style);
}
