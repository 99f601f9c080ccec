#include "bench/suite/suite_output.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/measure/comparison.h"

enum { NAME_COLUMN_MAX = 70 };

static void put_remark(const char *prefix, struct str text, struct buf *out)
{
    buf_printf(out, "  %s: ", prefix);
    printable_put(text, out);
    buf_putc(out, '\n');
}

/* Returns a list's items as an array, which lives in `packed`. */
static struct mp array_of(const struct record_list *list, struct buf *packed)
{
    record_write(packed, FIELD_LIST(NULL, list));
    return mp_read_buf(packed);
}

void suite_put_remarks(const struct suite_entry *e, struct buf *out)
{
    buf_auto struct buf notes = BUF_INIT;
    mem_auto char *failure =
        mem_printf("%s%s%s", str_not_null(e->failed_side), e->failed_side ? ": " : "", e->err.text);
    mp_each(it, e->loaded.plan.unapplied) put_remark("not applied", it.value.s, out);
    if (e->err.code) put_remark(suite_verdict(e), str_of(failure), out);
    mp_each(it, array_of(&e->notes, &notes)) put_remark("note", it.value.s, out);
}

static void put_name_column(const struct suite *s, const char *name, struct buf *out)
{
    size_t width = strlen("WORKLOAD"), start = out->len;
    for (size_t i = 0; i < s->count && width < NAME_COLUMN_MAX; i++)
        if (strlen(s->entries[i].workload->name) > width)
            width = strlen(s->entries[i].workload->name);
    printable_put(str_of(name), out);
    while (out->len - start < width) buf_putc(out, ' ');
}

static void put_threshold(const struct plan_threshold *t, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    if (t->percentile) buf_printf(&text, "p%u ", t->percentile);
    buf_printf(&text, "%s%g", t->is_maximum ? "<" : "", t->value);
    buf_printf(out, "  %9s", t->value > 0 ? text.data : "-");
}

void suite_put_list(const struct suite *s, struct buf *out)
{
    put_name_column(s, "WORKLOAD", out);
    buf_puts(out, "  THRESHOLD  LABELS\n");
    for (const struct suite_entry *e = s->entries; e < s->entries + s->count; e++) {
        const char *separator = "  ";
        put_name_column(s, e->workload->name, out);
        put_threshold(&e->loaded.plan.threshold, out);
        for (struct mp_iter it = mp_items(e->workload->labels); mp_iter_next(&it);
             separator = ",") {
            buf_puts(out, separator);
            printable_put(mp_str(it.value), out);
        }
        buf_putc(out, '\n');
        suite_put_remarks(e, out);
    }
}

static const struct result_column {
    const char *title, *field, *unit;
    int width, decimals;
} result_columns[] = {
    {.title = "PODS", .field = "pods", .unit = "", .width = 7},
    {.title = "PODS/S", .field = "pods_per_s", .unit = "", .width = 7},
    {.title = "THRESHOLD", .width = 9},
    {.title = "P50", .field = "p50_ms", .unit = " ms", .width = 8},
    {.title = "P99", .field = "p99_ms", .unit = " ms", .width = 8},
    {.title = "CPU/POD", .field = "cpu_us_per_pod", .unit = " us", .width = 9},
    {.title = "MEMORY/POD",
     .field = "memory_kb_per_pod",
     .unit = " KB",
     .width = 10,
     .decimals = 1},
    {.title = "DISK/POD", .field = "disk_kb_per_pod", .unit = " KB", .width = 9, .decimals = 1},
};

void suite_put_heading(const struct suite *s, struct buf *out)
{
    if (s->side_count > 1 || suite_compares_schedulers(s)) return;
    put_name_column(s, "WORKLOAD", out);
    for (size_t i = 0; i < COUNT_OF(result_columns); i++)
        buf_printf(out, "  %*s", result_columns[i].width, result_columns[i].title);
    buf_puts(out, "  RESULT\n");
}

/* Appends the results of one workload, which are medians if it ran for several rounds. */
static void put_row(const struct suite *s, const struct suite_entry *e, const struct mp *rounds,
                    size_t count, struct buf *out)
{
    put_name_column(s, e->workload->name, out);
    for (size_t i = 0; i < COUNT_OF(result_columns); i++) {
        const struct result_column *c = &result_columns[i];
        if (!c->field) {
            put_threshold(&e->loaded.plan.threshold, out);
            continue;
        }
        struct summary x =
            count ? summary_of(rounds, count, str_of(c->field)) : (struct summary){0};
        mem_auto char *text = mem_printf("%.*f%s", c->decimals, x.median, c->unit);
        buf_printf(out, "  %*s", c->width, x.known ? text : "-");
    }
    buf_printf(out, "  %s\n", suite_verdict(e));
}

static bool is_of_idleness(struct mp measurement)
{
    return mp_get(measurement, "processes").type != MP_END;
}

/* The columns are about pods, so other results get a line of their own. */
static void put_operations(const struct mp *rounds, size_t count, struct buf *out)
{
    static const struct {
        const char *field, *before, *after;
        int decimals;
    } parts[] = {
        {.field = "operations", .before = ": ", .after = " operations"},
        {.field = "operations_per_s", .before = ", ", .after = "/s", .decimals = 1},
        {.field = "cpu_us_per_operation", .before = ", ", .after = " us of CPU time each"},
        {.field = "sync_delay_ms", .before = ", syncs delayed by ", .after = " ms"},
        {.field = "rate_per_s", .before = "; at ", .after = "/s"},
        {.field = "p50_ms", .before = ", P50 ", .after = " ms", .decimals = 1},
        {.field = "p99_ms", .before = ", P99 ", .after = " ms", .decimals = 1},
        {.field = "cpu_us_per_sample", .before = ", ", .after = " us of CPU time each"},
        {.field = "written_kb_per_sample", .before = ", ", .after = " KB written", .decimals = 1},
        {.field = "flushes_per_sample", .before = ", ", .after = " flushes", .decimals = 1},
        {.field = "memory_mb", .before = ": ", .after = " MB"},
        {.field = "cpu_ms_per_s", .before = ", ", .after = " ms of CPU time/s", .decimals = 1},
        {.field = "wakeups_per_s", .before = ", ", .after = " wake-ups/s"},
        {.field = "start_ms", .before = ", started in ", .after = " ms"},
    };
    buf_puts(out, "  ");
    printable_put(mp_str(mp_get(rounds[0], "name")), out);
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        struct summary x = summary_of(rounds, count, str_of(parts[i].field));
        if (x.known)
            buf_printf(out, "%s%.*f%s", parts[i].before, parts[i].decimals, x.median,
                       parts[i].after);
    }
    buf_putc(out, '\n');
}

static void put_comparison(const struct suite_entry *e, const struct mp *here,
                           const struct mp *there, size_t count, struct buf *out)
{
    const struct plan_threshold *t = &e->loaded.plan.threshold;
    buf_putc(out, '\n');
    printable_put(str_of(e->workload->name), out);
    if (count && measurement_is_of_operations(here[0])) {
        buf_puts(out, ", ");
        printable_put(mp_str(mp_get(here[0], "name")), out);
    }
    if (t->value > 0) buf_printf(out, " (threshold: %g pods/s)", t->value);
    buf_printf(out, ": %s\n", suite_verdict(e));
    if (count) comparison_table(here, there, count, false, out);
}

/* Appends a table for the `which`-th measurement, unless it is a later one that no side has. */
static bool put_scheduler_table(const struct suite *s, const struct suite_entry *e, uint32_t which,
                                struct buf *out)
{
    mem_auto struct mp *maps = mem_alloc(s->rounds * sizeof *maps);
    struct record_list rounds[BENCH_SIDES_MAX] = {0};
    struct compared_side sides[BENCH_SIDES_MAX] = {0};
    bool exists = !which;
    for (size_t i = 0; i < s->side_count; i++) {
        const size_t count = suite_measurements(e, i, which, maps);
        for (size_t k = 0; k < count; k++) record_list_add(&rounds[i], FIELD_VALUE(NULL, maps[k]));
        sides[i] = (struct compared_side){s->sides[i].title,
                                          e->err.code ? suite_verdict(e) : suite_side_verdict(e, i),
                                          record_list_end(&rounds[i])};
        exists |= count > 0;
    }
    if (exists) {
        buf_putc(out, '\n');
        printable_put(str_of(e->workload->name), out);
        buf_printf(out, which ? " #%u\n" : "\n", which + 1);
        comparison_put_columns(sides, s->side_count, out);
    }
    for (size_t i = 0; i < s->side_count; i++) record_list_free(&rounds[i]);
    return exists;
}

static void put_scheduler_results(const struct suite *s, const struct suite_entry *e,
                                  struct buf *out)
{
    for (uint32_t which = 0; put_scheduler_table(s, e, which, out);) which++;
    for (size_t i = 0; i < s->side_count; i++) {
        mem_auto char *text = mem_printf("%s: %s", s->sides[i].title, e->side_errors[i].text);
        if (e->side_errors[i].code) put_remark(suite_side_verdict(e, i), str_of(text), out);
    }
    suite_put_remarks(e, out);
}

void suite_put_results(const struct suite *s, const struct suite_entry *e, struct buf *out)
{
    if (suite_compares_schedulers(s)) {
        put_scheduler_results(s, e, out);
        return;
    }
    mem_auto struct mp *here = mem_alloc(s->rounds * sizeof *here);
    mem_auto struct mp *there = mem_alloc(s->rounds * sizeof *there);
    for (uint32_t which = 0;; which++) {
        size_t count = suite_measurements(e, 0, which, here);
        if (which && !count) break;
        if (s->side_count > 1) {
            put_comparison(e, here, there, suite_measurements(e, 1, which, there), out);
        } else if (count && (measurement_is_of_operations(here[0]) || is_of_idleness(here[0]))) {
            if (!which) put_row(s, e, here, 0, out);
            put_operations(here, count, out);
        } else {
            put_row(s, e, here, count, out);
        }
    }
    suite_put_remarks(e, out);
}

static void add_entry_json(const struct suite *s, const struct suite_entry *e,
                           struct record_list *entries)
{
    record_list_auto struct record_list measurements = {0}, operations = {0}, idle = {0},
                                        failures = {0};
    for (size_t side = 0; side < s->side_count; side++) {
        buf_auto struct buf packed = BUF_INIT;
        unsigned round = 1;
        if (e->side_errors[side].code)
            record_list_add(&failures, RECORD(FIELD_TEXT("side", s->sides[side].title),
                                              FIELD_TEXT("result", suite_side_verdict(e, side)),
                                              FIELD_TEXT("error", e->side_errors[side].text)));
        for (struct mp_iter r = mp_items(array_of(&e->rounds[side], &packed)); mp_iter_next(&r);
             round++)
            mp_each(m, r.value)
                record_list_add(measurement_is_of_operations(m.value) ? &operations
                                : is_of_idleness(m.value)             ? &idle
                                                                      : &measurements,
                                RECORD(FIELD_TEXT("side", s->sides[side].title),
                                       FIELD_UINT("round", round), FIELD_ITEMS_OF(m.value)));
    }
    const struct workload_plan *plan = &e->loaded.plan;
    bool listed = !s->side_count && !e->err.code;
    record_list_add(
        entries,
        RECORD(
            FIELD_TEXT("workload", e->workload->name), FIELD_TEXT("file", e->workload->path),
            FIELD_VALUE("labels", e->workload->labels),
            FIELD_IF(plan->threshold.value > 0, FIELD_DOUBLE("threshold", plan->threshold.value)),
            FIELD_IF(!listed, FIELD_TEXT("result", suite_verdict(e))),
            FIELD_IF(e->err.code, FIELD_TEXT("error", e->err.text)),
            OMIT_EMPTY(FIELD_TEXT("failed_side", e->failed_side)),
            OMIT_EMPTY(FIELD_LIST("failures", &failures)),
            FIELD_IF(plan->unapplied.count, FIELD_VALUE("not_applied", plan->unapplied)),
            OMIT_EMPTY(FIELD_LIST("notes", &e->notes)),
            FIELD_IF(s->side_count, FIELD_LIST("measurements", &measurements)),
            OMIT_EMPTY(FIELD_LIST("operations", &operations)),
            OMIT_EMPTY(FIELD_LIST("idle", &idle))));
}

void suite_put_json(const struct suite *s, const char *command, const char *description,
                    struct buf *out)
{
    record_list_auto struct record_list entries = {0};
    size_t start = out->len;
    for (size_t i = 0; i < s->count; i++) add_entry_json(s, &s->entries[i], &entries);
    record_write_json(out, RECORD(FIELD_TEXT("bench", command),
                                  OMIT_EMPTY(FIELD_TEXT("description", description)),
                                  FIELD_LIST("workloads", &entries),
                                  FIELD_IF(s->setup.len, FIELD_VALUE("setup", &s->setup))));
    printable_escape(out, start, PRINTABLE_JSON);
    buf_putc(out, '\n');
}
