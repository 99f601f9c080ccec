#include "terminal/csv_table.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/codec/json.h"

#include <ctype.h>
#include <strings.h>

/* Spreadsheets read "true" as a Boolean, and "mar-1" as a date. */
static bool csv_is_keyword(struct str text)
{
    static const char *const months[] = {"january",   "february", "march",    "april",
                                         "may",       "june",     "july",     "august",
                                         "september", "october",  "november", "december"};
    size_t n = 0;
    while (n < text.n && isalpha((unsigned char)text.p[n])) n++;
    size_t next = n;
    while (next < text.n && strchr(" -/.,", text.p[next])) next++;
    if (next == text.n)
        return (n == 4 && !strncasecmp(text.p, "true", n)) ||
               (n == 5 && !strncasecmp(text.p, "false", n));
    for (size_t i = 0; n >= 3 && isdigit((unsigned char)text.p[next]) && i < COUNT_OF(months); i++)
        if (!strncasecmp(text.p, months[i], n)) return true;
    return false;
}

/* Lists the safe beginnings, because too many others can start a formula, a number or a date. */
static bool csv_stays_text(struct str text)
{
    /* The first bytes of the Unicode blocks with spaces, currencies, signs, Arabic digits and full-width forms. */
    static const char *const symbols[] = {"\xc2", "\xd9",     "\xdb", "\xe1\x9a",
                                          "\xe2", "\xe3\x80", "\xef"};
    if (!text.n) return true;
    unsigned char first = (unsigned char)text.p[0];
    for (size_t i = 0; i < COUNT_OF(symbols); i++)
        if (str_starts(text, symbols[i])) return false;
    if (first >= 0x80) return true;
    return isalpha(first) ? !csv_is_keyword(text) : first && strchr("/{[_*", first);
}

struct csv_output {
    const struct csv_table *table;
    bool for_terminal, has_clusters;
    struct buf *text;
    const struct csv_table_column *end; /* It points behind the last column that is written. */
};

static void csv_put_value(const struct csv_output *o, struct mp value, bool is_generated)
{
    enum { EXACT_DIGITS = 15 }; /* Spreadsheets round longer numbers. */
    buf_auto struct buf json = BUF_INIT;
    if (value.type == MP_END || value.type == MP_NIL) return;
    if (value.type != MP_STR) json_write(value, &json);
    struct str text = value.type == MP_STR ? value.s : buf_str(&json);
    if (text.n && value.type != MP_STR && text.n <= EXACT_DIGITS && !strchr("\"[{", text.p[0])) {
        buf_append(o->text, text.p, text.n);
        return;
    }
    size_t start = o->text->len;
    bool is_safe = csv_stays_text(text) || (is_generated && isdigit((unsigned char)text.p[0]));
    buf_puts(o->text, is_safe ? "\"" : "\"'");
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '"') buf_putc(o->text, '"');
        buf_putc(o->text, text.p[i]);
    }
    buf_putc(o->text, '"');
    if (o->for_terminal) printable_escape(o->text, start, PRINTABLE_LINE);
}

static void csv_put_row(const struct csv_output *o, const struct csv_row *row, struct mp cluster)
{
    if (o->has_clusters) {
        csv_put_value(o, cluster.type == MP_END ? mp_get(row->item, "cluster") : cluster, false);
        buf_putc(o->text, ',');
    }
    for (const struct csv_table_column *c = o->table->columns; c < o->end; c++) {
        const char *path = c->path ? c->path : c->title;
        struct mp value = mp_path(row->part, path);
        if (value.type == MP_END) value = mp_path(row->item, path);
        csv_put_value(o, c->convert ? c->convert(row, value) : value, c->is_generated);
        buf_puts(o->text, c + 1 < o->end ? "," : "\r\n");
    }
}

static void csv_put_rows(const struct csv_output *o, struct mp document, struct mp cluster)
{
    const struct csv_table *t = o->table;
    buf_auto struct buf scratch = BUF_INIT;
    mp_each(it, mp_get(document, t->list ? t->list : "items")) {
        struct csv_row row = {.document = document, .item = it.value, .scratch = &scratch};
        struct mp parts = t->parts ? mp_get(it.value, t->parts) : (struct mp){0};
        mp_each(part, parts) {
            row.part = part.value;
            csv_put_row(o, &row, cluster);
        }
        if (row.part.type == MP_END) csv_put_row(o, &row, cluster);
    }
}

static const struct csv_table_column *csv_end_of_columns(const struct csv_table *t,
                                                         struct mp document)
{
    const struct csv_table_column *c = t->columns;
    bool is_recorded = mp_get(document, "notRecorded").type == MP_MAP;
    for (struct mp_iter it = mp_items(mp_get(document, "items"));
         !is_recorded && mp_iter_next(&it);)
        is_recorded = mp_path(it.value, "caller.attribution").type == MP_STR;
    while (c->title && (is_recorded || !c->is_for_recordings)) c++;
    return c;
}

void csv_table_write(const struct csv_table *t, struct mp document, bool for_terminal,
                     struct buf *out)
{
    struct mp clusters = mp_get(document, "clusters");
    const struct csv_output o = {t, for_terminal, clusters.type == MP_ARRAY, out,
                                 csv_end_of_columns(t, document)};
    /* Excel reads a file without a byte order mark in a legacy encoding. */
    if (!for_terminal) buf_puts(out, "\xef\xbb\xbf");
    if (o.has_clusters) buf_puts(out, "cluster,");
    for (const struct csv_table_column *c = t->columns; c < o.end; c++)
        buf_printf(out, "%s%s", c->title, c + 1 < o.end ? "," : "\r\n");
    csv_put_rows(&o, document, (struct mp){0});
    mp_each(it, clusters) csv_put_rows(&o, mp_get(it.value, "result"), mp_get(it.value, "name"));
}
