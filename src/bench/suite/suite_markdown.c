/* Formats the results of `logship bench table` as Markdown. */
#include "bench/suite/suite_output.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/measure/comparison.h"
#include "bench/report/report_page.h"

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
    if (measurement_is_of_operations(measurement)) {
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
        struct summary x[BENCH_SIDES_MAX] = {0};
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
    suite_put_remarks(e, &remarks);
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
