#include "cli/past/text/changes_text.h"

#include "cli/past/text/local_time.h"
#include "cli/past/text/values.h"
#include "cli/past/text/who.h"
#include "proto/log/erasure.h"

#include <ctype.h>
#include <inttypes.h>

enum { VALUE_WIDTH = 40 };

static struct str text_at(struct mp map, const char *key)
{
    struct str s = mp_str(mp_get(map, key));
    return s.p ? s : STR("");
}

void put_object_name(struct mp object, struct buf *out)
{
    struct str resource = text_at(object, "resource"), name = text_at(object, "name");
    buf_printf(out, "%.*s/%.*s", STR_ARGS(resource), STR_ARGS(name));
}

void changes_put_header(struct grid *g, const struct changes_style *style)
{
    grid_cell(g, GRID_BOLD, STR("REVISION"));
    grid_cell(g, GRID_BOLD, STR("TIME"));
    grid_cell(g, GRID_BOLD, STR("WHO"));
    if (style->namespaces) grid_cell(g, GRID_BOLD, STR("NAMESPACE"));
    if (!style->one_object) grid_cell(g, GRID_BOLD, STR("OBJECT"));
    grid_cell(g, GRID_BOLD, STR("FIELD"));
    grid_cell(g, GRID_BOLD, STR("OLD"));
    grid_cell(g, GRID_BOLD, STR("NEW"));
    grid_end_row(g);
}

static void put_value(struct mp value, bool hidden, struct buf *out)
{
    if (hidden && value.type != MP_END)
        buf_puts(out, "***");
    else
        value_text(value, out);
}

void field_put(struct grid *g, struct str resource, struct mp field, bool wide)
{
    buf_auto struct buf old = BUF_INIT, new = BUF_INIT;
    struct str path = text_at(field, "path");
    bool hidden =
        str_is(resource, "secrets") && !str_starts(path, "metadata") && !str_is(path, ERASED_VALUE);
    put_value(mp_get(field, "old"), hidden, &old);
    put_value(mp_get(field, "new"), hidden, &new);
    if (!wide) values_shorten(&old, &new, VALUE_WIDTH);
    grid_cell(g, GRID_PLAIN, path);
    grid_cell(g, GRID_RED, buf_str(&old));
    grid_cell(g, GRID_GREEN, buf_str(&new));
}

static void put_start(struct grid *g, struct mp item, const struct changes_style *style)
{
    buf_auto struct buf time = BUF_INIT, who = BUF_INIT, object = BUF_INIT;
    put_local_text(style->zone, text_at(item, "time"), &time);
    grid_printf(g, GRID_YELLOW, "%" PRId64, mp_i64(mp_get(item, "revision"), 0));
    grid_cell(g, GRID_DIM, buf_str(&time));
    who_put(item, style->wide, &who);
    grid_cell(g, GRID_PLAIN, buf_str(&who));
    if (style->namespaces) grid_cell(g, GRID_PLAIN, text_at(item, "namespace"));
    if (style->one_object) return;
    put_object_name(item, &object);
    grid_cell(g, GRID_PLAIN, buf_str(&object));
}

/* Adds a row for the change as a whole, such as "(created)" or "(deleted)". */
static void put_event(struct grid *g, struct mp item, const struct changes_style *style)
{
    struct str change = text_at(item, "change");
    char word[32];
    size_t n = change.n < sizeof word ? change.n : sizeof word - 1;
    for (size_t i = 0; i < n; i++) word[i] = (char)tolower((unsigned char)change.p[i]);
    put_start(g, item, style);
    grid_printf(g, GRID_BOLD, "(%.*s)", (int)n, word);
    grid_end_row(g);
}

static void put_changers(struct grid *g, struct mp item, const struct changes_style *style)
{
    for (struct mp_iter it = mp_items(mp_path(item, "caller.changedBy")); mp_iter_next(&it);) {
        put_start(g, item, style);
        grid_printf(g, GRID_BOLD, "(changed by %.*s)", STR_ARGS(mp_str(it.value)));
        grid_end_row(g);
    }
}

static void put_item(struct grid *g, struct mp item, const struct changes_style *style)
{
    struct mp fields = mp_get(item, "fields");
    struct str change = text_at(item, "change");
    bool whole =
        str_is(change, "Created") || str_is(change, "Deleted") || str_is(change, "Removed");
    if (whole || !fields.count || fields.type != MP_ARRAY) put_event(g, item, style);
    if (whole && !style->wide) return; /* The fields would list the entire object. */
    for (struct mp_iter it = mp_items(fields); mp_iter_next(&it);) {
        put_start(g, item, style);
        field_put(g, text_at(item, "resource"), it.value, style->wide);
        grid_end_row(g);
    }
}

void changes_put(struct grid *g, struct mp items, const struct changes_style *style)
{
    struct str uid = {0};
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);) {
        struct str own = text_at(it.value, "uid");
        if (style->one_object && uid.n && own.n && !str_eq(uid, own)) {
            grid_printf(g, GRID_BOLD,
                        "-- another object of this name, with uid %.*s:", STR_ARGS(own));
            grid_end_row(g);
        }
        if (own.n) uid = own;
        put_item(g, it.value, style);
        put_changers(g, it.value, style);
    }
}

void chain_put(struct grid *g, struct mp chain, const struct time_zone *zone)
{
    for (struct mp_iter it = mp_items(chain); mp_iter_next(&it);) {
        buf_auto struct buf time = BUF_INIT, sentence = BUF_INIT;
        struct str when = mp_str(mp_get(it.value, "time"));
        put_local_text(zone, when.p ? when : STR(""), &time);
        grid_cell(g, GRID_DIM, buf_str(&time));
        put_local_sentence(zone, mp_str(mp_get(it.value, "text")), &sentence);
        grid_cell(g, GRID_PLAIN, buf_str(&sentence));
        grid_end_row(g);
    }
}
