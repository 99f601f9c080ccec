#include "cli/past/undo/preview.h"

#include "base/printable.h"
#include "cli/past/text/changes_text.h"
#include "client/past/suggestions.h"
#include "kube/manifest/secret_values.h"
#include "proto/record/record.h"
#include "terminal/local_time.h"
#include "terminal/who.h"

#include <inttypes.h>

static const struct {
    const char *planned, *done;
} action_words[] = {[UNDO_CREATE] = {.planned = "create", .done = "created"},
                    [UNDO_CHANGE] = {.planned = "change", .done = "changed"},
                    [UNDO_REPLACE] = {.planned = "replace", .done = "deleted and created again"},
                    [UNDO_DELETE] = {.planned = "delete", .done = "deleted"},
                    [UNDO_NONE] = {.planned = "none", .done = ""}};

static void put_name(const struct undo_step *step, const struct undo_style *style, struct buf *out)
{
    buf_auto struct buf name = BUF_INIT;
    put_object_name(step->planned, &name);
    if (style->namespaces && *step->ns) buf_printf(&name, " in %s", step->ns);
    printable_put(buf_str(&name), out);
}

/* ---- The planned steps */

static void put_deletion(const struct undo_step *step, struct buf *out)
{
    struct str text = mp_str(mp_get(step->deletion, "text"));
    if (text.n)
        buf_append(out, text.p, text.n);
    else
        undo_step_put_deletion(step, false, out);
    if (step->action == UNDO_REPLACE) buf_puts(out, "; its earlier version is then created");
}

void undo_put_deletions(const struct undo_steps *s, struct buf *out)
{
    size_t count = undo_steps_count(s, UNDO_DELETE) + undo_steps_count(s, UNDO_REPLACE);
    if (count) buf_printf(out, "This undo DELETES %zu object%s:\n", count, count == 1 ? "" : "s");
    for (size_t i = 0; i < s->count; i++) {
        buf_auto struct buf text = BUF_INIT;
        if (!undo_step_deletes(&s->items[i])) continue;
        put_deletion(&s->items[i], &text);
        buf_puts(out, "  ");
        printable_put(buf_str(&text), out);
        buf_putc(out, '\n');
    }
}

struct step_rows {
    struct grid *grid;
    const struct undo_step *step;
    const struct undo_style *style;
    unsigned fields;
};

static void begin_row(const struct step_rows *r)
{
    buf_auto struct buf name = BUF_INIT, authors = BUF_INIT;
    put_object_name(r->step->planned, &name);
    mp_each(it, mp_get(r->step->planned, "authors")) {
        if (authors.len) buf_putc(&authors, ',');
        who_put(it.value, r->style->wide, &authors);
    }
    if (r->style->namespaces) grid_cell(r->grid, GRID_PLAIN, str_of(r->step->ns));
    grid_cell(r->grid, GRID_PLAIN, buf_str(&name));
    grid_cell(r->grid, GRID_YELLOW, str_of(action_words[r->step->action].planned));
    grid_cell(r->grid, GRID_PLAIN, buf_str(&authors));
}

static void put_field_row(void *ctx, struct mp field)
{
    struct step_rows *r = ctx;
    begin_row(r);
    field_put(r->grid, str_of(r->step->type->key), str_of(r->step->name), field, r->style->wide);
    grid_end_row(r->grid);
    r->fields++;
}

static void put_table(const struct undo_steps *s, const struct undo_style *style, struct buf *out)
{
    grid_auto struct grid g = {0};
    GRID_TITLES(&g, style->namespaces ? "NAMESPACE" : NULL, "OBJECT", "UNDO", "DONE BY", "FIELD",
                "NOW", "AFTER");
    for (size_t i = 0; i < s->count; i++) {
        struct step_rows rows = {&g, &s->items[i], style, 0};
        undo_step_fields(rows.step, put_field_row, &rows);
        if (rows.fields || rows.step->action == UNDO_NONE) continue;
        begin_row(&rows);
        if (rows.step->action == UNDO_CHANGE)
            grid_cell(&g, GRID_PLAIN, STR("(only list order or bookkeeping annotations)"));
        grid_end_row(&g);
    }
    grid_write(&g, style->colours, out);
}

/* ---- Skipped objects and fields */

static void put_stay(struct mp stay, const struct undo_style *style, struct buf *out)
{
    buf_auto struct buf line = BUF_INIT;
    struct mp by = mp_get(stay, "by"), change = mp_get(by, "change");
    struct str path = mp_str(mp_get(stay, "path"));
    const char *what = mp_is(change, "Created") ? "recreated"
                       : mp_is(change, "Deleted") || mp_is(change, "DeletionRequested") ? "deleted"
                                                                                        : "changed";
    if (path.n) buf_printf(&line, " %.*s", STR_ARGS(path));
    struct str tied_to = mp_str(mp_get(stay, "tiedTo"));
    buf_puts(&line, ": ");
    if (tied_to.n) buf_printf(&line, "belongs with %.*s, which was ", STR_ARGS(tied_to));
    buf_printf(&line, "%s since", what);
    if (by.type != MP_END) {
        buf_puts(&line, " by ");
        who_put(by, style->wide, &line);
        buf_puts(&line, " at ");
        put_local_text(style->zone, mp_str(mp_get(by, "time")), &line);
    }
    buf_puts(&line, mp_bool(mp_get(stay, "overlaps"), false) ? " (conflict: the edits overlap)"
                                                             : " (conflict)");
    printable_put(buf_str(&line), out);
}

/* A warning may end with a command for a deployment tool (change/steps/reverters.h). */
static void put_warning_text(const char *warning, struct buf *out)
{
    static const char lead_in[] = " run: ";
    buf_auto struct buf text = BUF_INIT;
    const char *found = strstr(warning, lead_in);
    size_t n = found ? (size_t)(found - warning) + strlen(lead_in) : strlen(warning);
    buf_append(&text, warning, n);
    if (found) suggestions_put_command(str_of(warning + n), &text);
    printable_put(buf_str(&text), out);
}

/* Steps often share a warning, such as all objects of one application, so each text is shown once. */
static void put_warnings(const struct undo_steps *s, const struct undo_style *style,
                         struct buf *out)
{
    const struct undo_step *end = s->items + s->count;
    for (const struct undo_step *step = s->items; step < end; step++) {
        size_t others = 0;
        bool is_first = step->warning;
        for (const struct undo_step *i = s->items; is_first && i < end; i++) {
            bool same = i != step && i->warning && strcmp(i->warning, step->warning) == 0;
            is_first = !same || i > step;
            others += same;
        }
        if (!is_first) continue;
        buf_puts(out, "Warning: ");
        put_name(step, style, out);
        if (others) buf_printf(out, " and %zu more", others);
        buf_puts(out, ": ");
        put_warning_text(step->warning, out);
        buf_putc(out, '\n');
    }
}

static void put_left_out(const struct undo_step *step, const struct undo_style *style,
                         struct buf *out)
{
    if (step->reason) {
        buf_puts(out, "  ");
        put_name(step, style, out);
        buf_puts(out, ": ");
        printable_put(str_of(step->reason), out);
        buf_putc(out, '\n');
    }
    mp_each(it, mp_get(step->planned, "stays")) {
        if (!undo_stay_is_conflict(it.value)) continue;
        buf_puts(out, "  ");
        put_name(step, style, out);
        put_stay(it.value, style, out);
        buf_putc(out, '\n');
    }
}

static void put_consequence(struct str text, struct buf *out)
{
    buf_puts(out, "Warning: ");
    printable_put(text, out);
    buf_putc(out, '\n');
}

void undo_put_preview(const struct undo_steps *s, const struct undo_style *style, struct buf *out)
{
    buf_auto struct buf left = BUF_INIT;
    int64_t hidden = mp_i64(mp_get(s->plan, "hidden"), 0),
            elsewhere = mp_i64(mp_get(s->plan, "elsewhere"), 0);
    if (undo_steps_count(s, UNDO_NONE) < s->count) put_table(s, style, out);
    for (size_t i = 0; i < s->count; i++) put_left_out(&s->items[i], style, &left);
    int64_t remade = mp_i64(mp_get(s->plan, "remade"), 0);
    if (remade)
        buf_printf(&left, "  %" PRId64 " deleted pod%s: controllers create replacements\n", remade,
                   remade == 1 ? "" : "s");
    int64_t routine = mp_i64(mp_get(s->plan, "routine"), 0);
    if (routine)
        buf_printf(
            &left,
            "  %" PRId64
            " routine write%s of add-ons: to revert one, name its object, user or revision\n",
            routine, routine == 1 ? "" : "s");
    if (hidden)
        buf_printf(&left, "  %" PRId64 " object%s that you may not read\n", hidden,
                   hidden == 1 ? "" : "s");
    if (elsewhere)
        buf_printf(
            &left,
            "  %" PRId64
            " change%s in other namespaces, or to cluster-scoped objects: add -A to include them\n",
            elsewhere, elsewhere == 1 ? "" : "s");
    if (left.len) buf_printf(out, "Left out:\n%s", left.data);
    put_warnings(s, style, out);
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++)
        if (i->conflict && i->action != UNDO_NONE) put_consequence(str_of(i->conflict), out);
    mp_each(it, s->warnings) put_consequence(mp_str(it.value), out);
}

void undo_put_result(const struct undo_step *step, const struct undo_style *style, struct buf *out)
{
    put_name(step, style, out);
    buf_printf(out, " %s%s%s", step->done ? "" : "NOT ", action_words[step->action].done,
               step->note ? ": " : "");
    printable_put(str_of(step->note), out);
    buf_putc(out, '\n');
}

/* ---- Machine-readable output */

struct field_list {
    struct record_list fields;
    bool of_secret;
};

static void add_field(void *ctx, struct mp field)
{
    struct field_list *l = ctx;
    bool hidden = l->of_secret && !str_starts(mp_str(mp_get(field, "path")), "metadata.labels");
    record_list_add(&l->fields,
                    hidden ? RECORD(FIELD_COPY("path", field)) : FIELD_VALUE(NULL, field));
}

static void add_item(const struct undo_step *step, struct record_list *items)
{
    struct field_list l = {
        .of_secret = secret_values_are_in_resource(str_of(step->type->key), str_of(step->name))};
    record_list_auto struct record_list stays = {0};
    struct mp planned = step->planned;
    undo_step_fields(step, add_field, &l);
    mp_each(it, mp_get(planned, "stays"))
        if (undo_stay_is_conflict(it.value)) record_list_add(&stays, FIELD_VALUE(NULL, it.value));
    record_list_add(
        items,
        RECORD(FIELD_COPY("resource", planned), FIELD_COPY("namespace", planned),
               FIELD_COPY("name", planned),
               FIELD_TEXT("action", action_words[step->action].planned),
               FIELD_COPY("authors", planned), OMIT_EMPTY(FIELD_LIST("fields", &l.fields)),
               OMIT_EMPTY(FIELD_LIST("stays", &stays)),
               OMIT_EMPTY(FIELD_TEXT("warning", step->warning)),
               OMIT_EMPTY(FIELD_TEXT("conflict", step->conflict)),
               OMIT_EMPTY(FIELD_TEXT("reason", step->reason)), FIELD_BOOL("done", step->done),
               OMIT_EMPTY(FIELD_TEXT(step->done ? "note" : "error", step->note))));
    record_list_free(&l.fields);
}

void undo_put_report(const struct undo_steps *s, struct mp more, struct buf *packed)
{
    record_list_auto struct record_list items = {0}, deletes = {0};
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++) {
        buf_auto struct buf text = BUF_INIT;
        add_item(i, &items);
        if (!undo_step_deletes(i)) continue;
        put_deletion(i, &text);
        record_list_add(&deletes,
                        RECORD(FIELD_COPY("resource", i->planned),
                               FIELD_COPY("namespace", i->planned), FIELD_COPY("name", i->planned),
                               FIELD_TEXT("text", &text), FIELD_COPY("losesData", i->deletion)));
    }
    record_write(packed,
                 RECORD(FIELD_TEXT("kind", "Undo"), OMIT_EMPTY(FIELD_LIST("deletes", &deletes)),
                        FIELD_COPY("since", s->plan), FIELD_COPY("until", s->plan),
                        FIELD_COPY("hidden", s->plan), FIELD_COPY("elsewhere", s->plan),
                        FIELD_COPY("remade", s->plan), FIELD_COPY("routine", s->plan),
                        FIELD_COPY("changes", s->plan), FIELD_ITEMS_OF(more),
                        FIELD_IF(s->warnings.count, FIELD_VALUE("warnings", s->warnings)),
                        FIELD_LIST("items", &items)));
}
