#include "bench/suite/suite_output.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/measure/comparison.h"
#include "bench/report/report_page.h"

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

/* Appends a line for each setting that is not applied, for a failure, and for each note. */
static void put_remarks(const struct suite_entry *e, struct buf *out)
{
    buf_auto struct buf notes = BUF_INIT;
    mem_auto char *failure =
        mem_printf("%s%s%s", str_not_null(e->failed_side), e->failed_side ? ": " : "", e->err.text);
    for (struct mp_iter it = mp_items(e->loaded.plan.unapplied); mp_iter_next(&it);)
        put_remark("not applied", it.value.s, out);
    if (e->err.code) put_remark(suite_verdict(e), str_of(failure), out);
    for (struct mp_iter it = mp_items(array_of(&e->notes, &notes)); mp_iter_next(&it);)
        put_remark("note", it.value.s, out);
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
        put_remarks(e, out);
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
    if (s->side_count > 1) return;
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

static bool is_of_operations(struct mp measurement)
{
    return mp_get(measurement, "operation").type == MP_STR;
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
    if (count && is_of_operations(here[0])) {
        buf_puts(out, ", ");
        printable_put(mp_str(mp_get(here[0], "name")), out);
    }
    if (t->value > 0) buf_printf(out, " (threshold: %g pods/s)", t->value);
    buf_printf(out, ": %s\n", suite_verdict(e));
    if (count) comparison_table(here, there, count, false, out);
}

void suite_put_results(const struct suite *s, const struct suite_entry *e, struct buf *out)
{
    mem_auto struct mp *here = mem_alloc(s->rounds * sizeof *here);
    mem_auto struct mp *there = mem_alloc(s->rounds * sizeof *there);
    for (uint32_t which = 0;; which++) {
        size_t count = suite_measurements(e, 0, which, here);
        if (which && !count) break;
        if (s->side_count > 1) {
            put_comparison(e, here, there, suite_measurements(e, 1, which, there), out);
        } else if (count && (is_of_operations(here[0]) || is_of_idleness(here[0]))) {
            if (!which) put_row(s, e, here, 0, out);
            put_operations(here, count, out);
        } else {
            put_row(s, e, here, count, out);
        }
    }
    put_remarks(e, out);
}

static void add_entry_json(const struct suite *s, const struct suite_entry *e,
                           struct record_list *entries)
{
    record_list_auto struct record_list measurements = {0}, operations = {0}, idle = {0};
    for (size_t side = 0; side < s->side_count; side++) {
        buf_auto struct buf packed = BUF_INIT;
        unsigned round = 1;
        for (struct mp_iter r = mp_items(array_of(&e->rounds[side], &packed)); mp_iter_next(&r);
             round++)
            for (struct mp_iter m = mp_items(r.value); mp_iter_next(&m);)
                record_list_add(is_of_operations(m.value) ? &operations
                                : is_of_idleness(m.value) ? &idle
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
                                  FIELD_LIST("workloads", &entries)));
    printable_escape(out, start, PRINTABLE_JSON);
    buf_putc(out, '\n');
}

/* --- Markdown --- */

static void put_markdown_text(struct str text, struct buf *out)
{
    buf_auto struct buf line = BUF_INIT;
    printable_put(text, &line);
    for (size_t i = 0; i < line.len; i++) {
        if (strchr("\\`*_[]<>|&~", line.data[i])) buf_putc(out, '\\');
        buf_putc(out, line.data[i]);
    }
}

static void put_cell_number(double value, struct buf *out)
{
    if (value < 9.95)
        buf_printf(out, "%.1f", value);
    else
        report_put_grouped(value, out);
}

static void put_range_cell(struct summary x, const char *unknown, struct buf *out)
{
    buf_puts(out, x.known ? " " : unknown);
    if (x.known) put_cell_number(x.median, out);
    if (x.known && x.min < x.max) {
        buf_puts(out, " (");
        put_cell_number(x.min, out);
        buf_puts(out, "–");
        put_cell_number(x.max, out);
        buf_putc(out, ')');
    }
    buf_puts(out, " |");
}

struct markdown_metric {
    const char *field, *title;
    bool is_rate;        /* A higher value is better. */
    unsigned percentile; /* If this is set, the field has samples, which are pooled. */
    bool is_total;       /* The cell has the sum of all rounds. */
};

/* A table has a row for each measurement that has the field `needs`, by default that of its first size, and lacks the
 * field `unless`. A metric has a column for each side and a ratio, and a size has one column. Both lists end with an
 * empty element. */
static const struct markdown_table {
    const char *title, *needs, *unless;
    bool shows_rate;
    struct markdown_metric metrics[5], sizes[4];
} markdown_tables[] = {
    {.title = "Workload in a steady state",
     .metrics = {{.field = "pods_per_s", .title = "pods/s", .is_rate = true},
                 {.field = "cpu_us_per_pod", .title = "CPU µs/pod"}},
     .sizes = {{.field = "population", .title = "Population"},
               {.field = "pods", .title = "Pods measured"},
               {.field = "seconds", .title = "Seconds"}}},
    {.title = "Workload as one batch",
     .unless = "population",
     .metrics = {{.field = "pods_per_s", .title = "pods/s", .is_rate = true},
                 {.field = "cpu_us_per_pod", .title = "CPU µs/pod"}},
     .sizes = {{.field = "pods", .title = "Pods measured"},
               {.field = "seconds", .title = "Seconds"}}},
    {.title = "Operation at full speed",
     .metrics = {{.field = "operations_per_s", .title = "per second", .is_rate = true},
                 {.field = "cpu_us_per_operation", .title = "CPU µs each"}},
     .sizes = {{.field = "operations", .title = "Operations measured"},
               {.field = "seconds", .title = "Seconds"}}},
    {.title = "Operation at a fixed rate",
     .unless = "sync_delay_ms",
     .shows_rate = true,
     .metrics = {{.field = "latencies_ms", .title = "median ms", .percentile = 50},
                 {.field = "latencies_ms", .title = "90th percentile ms", .percentile = 90},
                 {.field = "latencies_ms", .title = "99th percentile ms", .percentile = 99}},
     .sizes = {{.field = "samples", .title = "Samples of all rounds", .is_total = true},
               {.field = "rate_seconds", .title = "Seconds"}}},
    {.title = "Cost at a fixed rate",
     .unless = "sync_delay_ms",
     .shows_rate = true,
     .metrics = {{.field = "cpu_us_per_sample", .title = "CPU µs each"},
                 {.field = "written_kb_per_sample", .title = "KB written"},
                 {.field = "device_kb_per_sample", .title = "KB to the device"}},
     .sizes = {{.field = "samples", .title = "Operations measured"}}},
    {.title = "Flushes and slow disks",
     .needs = "sync_delay_ms",
     .shows_rate = true,
     .metrics = {{.field = "flushes_per_sample", .title = "flushes each"},
                 {.field = "latencies_ms", .title = "median ms", .percentile = 50},
                 {.field = "latencies_ms", .title = "90th percentile ms", .percentile = 90}},
     .sizes = {{.field = "samples", .title = "Samples of all rounds", .is_total = true}}},
    {.title = "Idle cluster",
     .metrics = {{.field = "memory_mb", .title = "resident MB"},
                 {.field = "cpu_ms_per_s", .title = "CPU ms/s"},
                 {.field = "wakeups_per_s", .title = "wake-ups/s"},
                 {.field = "start_ms", .title = "ms to start"}},
     .sizes = {{.field = "processes", .title = "Processes"},
               {.field = "seconds", .title = "Seconds"}}},
};

static struct summary side_summary(const struct suite *s, const struct suite_entry *e, size_t side,
                                   uint32_t which, const struct markdown_metric *m)
{
    mem_auto struct mp *rounds = mem_alloc(s->rounds * sizeof *rounds);
    size_t count = suite_measurements(e, side, which, rounds);
    if (m->percentile) return summary_of_samples(rounds, count, m->field, m->percentile);
    if (count && !m->is_total) return summary_of(rounds, count, str_of(m->field));
    struct summary total = {.known = count > 0};
    for (size_t i = 0; i < count; i++)
        total.median += (double)mp_i64(mp_get(rounds[i], m->field), 0);
    return total;
}

/* Returns the text of a cell without a value. A side that has failed has no measurement at all. */
static const char *unknown_cell(const struct suite *s, const struct suite_entry *e, size_t side,
                                uint32_t which, const struct markdown_metric *m)
{
    mem_auto struct mp *rounds = mem_alloc(s->rounds * sizeof *rounds);
    size_t count = suite_measurements(e, side, which, rounds);
    if (count && mp_get(rounds[0], m->field).type == MP_END) return " not measured";
    return m->percentile ? " too few" : " -";
}

static void put_markdown_name(const struct markdown_table *table, const struct suite_entry *e,
                              struct mp measurement, struct buf *out)
{
    buf_puts(out, "| ");
    put_markdown_text(str_of(e->workload->name), out);
    if (is_of_operations(measurement)) {
        buf_puts(out, ": ");
        put_markdown_text(mp_str(mp_get(measurement, "name")), out);
    }
    long long per_s = mp_i64(mp_get(measurement, "rate_per_s"), 0);
    struct summary delay = summary_of(&measurement, 1, STR("sync_delay_ms"));
    if (table->shows_rate && per_s) buf_printf(out, ", %lld/s", per_s);
    if (delay.median > 0) buf_printf(out, ", %g ms syncs", delay.median);
    buf_puts(out, " |");
}

static void put_markdown_cells(const struct suite *s, const struct markdown_table *table,
                               const struct suite_entry *e, uint32_t which, struct buf *out)
{
    for (const struct markdown_metric *m = table->metrics; m->field; m++) {
        struct summary x[SUITE_SIDES_MAX] = {0};
        for (size_t i = 0; i < s->side_count; i++)
            put_range_cell(x[i] = side_summary(s, e, i, which, m), unknown_cell(s, e, i, which, m),
                           out);
        double a = x[!m->is_rate].median, b = x[m->is_rate].median;
        if (a > 0 && b > 0)
            buf_printf(out, " %.*f× |", (a / b < 10) + (a / b < 1), a / b);
        else
            buf_puts(out, " - |");
    }
    for (const struct markdown_metric *m = table->sizes; m->field; m++) {
        for (size_t i = 0; i < s->side_count; i++) {
            double size = side_summary(s, e, i, which, m).median;
            buf_puts(out, i ? " / " : " ");
            (size == floor(size) ? report_put_grouped : put_cell_number)(size, out);
        }
        buf_puts(out, " |");
    }
    buf_putc(out, '\n');
}

static void put_markdown_remarks(const struct suite_entry *e, struct buf *out)
{
    buf_auto struct buf remarks = BUF_INIT;
    put_remarks(e, &remarks);
    struct str rest = buf_str(&remarks), line;
    while (rest.n && str_split(&rest, '\n', &line)) {
        buf_puts(out, "- ");
        put_markdown_text(str_of(e->workload->name), out);
        buf_putc(out, ',');
        put_markdown_text((struct str){line.p + 1, line.n - 1}, out);
        buf_putc(out, '\n');
    }
}

static void put_markdown_heading(const struct suite *s, const struct markdown_table *table,
                                 struct buf *out)
{
    buf_printf(out, "| %s |", table->title);
    size_t columns = 0;
    for (size_t m = 0; table->metrics[m].field; m++, columns += s->side_count + 1) {
        for (size_t i = 0; i < s->side_count; i++) {
            buf_putc(out, ' ');
            put_markdown_text(str_of(s->sides[i].title), out);
            buf_printf(out, ", %s |", table->metrics[m].title);
        }
        buf_puts(out, s->side_count > 2 ? " Ratio to Kubernetes |" : " Ratio |");
    }
    for (size_t m = 0; table->sizes[m].field; m++, columns++)
        buf_printf(out, " %s |", table->sizes[m].title);
    buf_puts(out, "\n|---|");
    for (size_t i = 0; i < columns; i++) buf_puts(out, "--:|");
    buf_putc(out, '\n');
}

/* A table without rows is left out. A workload without results gets an empty row in the table of steady
 * states, or with --steady 0 in the table of batches. */
static void put_markdown_table(const struct suite *s, const struct markdown_table *table,
                               struct buf *out)
{
    mem_auto struct mp *rounds = mem_alloc(s->rounds * sizeof *rounds);
    const char *needs = table->needs ? table->needs : table->sizes->field;
    size_t rows = 0;
    for (const struct suite_entry *e = s->entries; e < s->entries + s->count; e++) {
        for (uint32_t which = 0;; which++) {
            bool exists = suite_measurements(e, 0, which, rounds) ||
                          suite_measurements(e, TABLE_KUBERNETES_SIDE, which, rounds);
            if (!exists && (which || table != &markdown_tables[!s->options.steady_s])) break;
            if (exists && mp_get(rounds[0], needs).type == MP_END) continue;
            if (exists && table->unless && mp_get(rounds[0], table->unless).type != MP_END)
                continue;
            if (!rows++) put_markdown_heading(s, table, out);
            put_markdown_name(table, e, exists ? rounds[0] : (struct mp){0}, out);
            put_markdown_cells(s, table, e, which, out);
        }
    }
    if (rows) buf_putc(out, '\n');
}

void suite_put_markdown(const struct suite *s, const char *caption, struct buf *out)
{
    for (size_t i = 0; i < COUNT_OF(markdown_tables); i++)
        put_markdown_table(s, &markdown_tables[i], out);
    put_markdown_text(str_of(caption), out);
    buf_puts(out, "\n\n");
    for (size_t i = 0; i < s->count; i++) put_markdown_remarks(&s->entries[i], out);
    if (str_ends(buf_str(out), "\n\n")) out->len--;
}
