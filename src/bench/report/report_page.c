#include "bench/report/report_page.h"

#include "base/mem.h"
#include "bench/report/report_plot.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml_write.h"

#include <math.h>
#include <stdio.h>

enum { REPORT_COLORS = 9 };

static const char report_head[] =
    "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
    "'unsafe-inline'\">\n"
    "<title>Logship benchmark report</title>\n<style>\n"
    ":root{color-scheme:light dark;--page:#fff;--text:#1b1f24;--dim:#57606a;--grid:#dde1e6;"
    "--c0:#0969da;--c1:#c85200;--c2:#1a7f37;--c3:#8250df;--c4:#cf222e;--c5:#0b7f85;"
    "--c6:#8a6d00;--c7:#bf3989;--c8:#57606a}\n"
    "@media(prefers-color-scheme:dark){:root{--page:#14171c;--text:#e6edf3;--dim:#a3adb8;"
    "--grid:#333a44;--c0:#58a6ff;--c1:#ffa657;--c2:#56d364;--c3:#d2a8ff;"
    "--c4:#ff7b72;--c5:#56d4dd;--c6:#e3c341;--c7:#ff9bce;--c8:#a3adb8}}\n"
    "body{font:15px/1.5 system-ui,sans-serif;max-width:1100px;margin:0 auto;padding:1em;"
    "background:var(--page);color:var(--text)}\n"
    "h2,code{overflow-wrap:anywhere}h2{margin-top:1.6em}code,small{color:var(--dim)}\n"
    ".table{overflow-x:auto}table{border-collapse:collapse;font-variant-numeric:tabular-nums}\n"
    "th,td{padding:.2em .8em;border-bottom:1px solid var(--grid);text-align:right}\n"
    "tbody th{text-align:left;font-weight:400;padding-left:0}\n"
    ".plots{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(420px,100%),1fr));"
    "gap:1.5em;margin-top:1.5em}\n"
    "figure{margin:0}figcaption span{margin-right:1em;display:inline-block}\n"
    "text{font-size:12px;fill:var(--dim);text-anchor:middle}.y{text-anchor:end}\n"
    ".grid{stroke:var(--grid)}.dashed{stroke-dasharray:5 4;opacity:.75}\n"
    ".line{fill:none;stroke:currentColor;stroke-width:1.8;stroke-linejoin:round}\n"
    ".dot{stroke-width:7;stroke-linecap:round}\n"
    ".c0{color:var(--c0)}.c1{color:var(--c1)}.c2{color:var(--c2)}.c3{color:var(--c3)}\n"
    ".c4{color:var(--c4)}.c5{color:var(--c5)}.c6{color:var(--c6)}.c7{color:var(--c7)}"
    ".c8{color:var(--c8)}pre{white-space:pre-wrap;overflow-wrap:anywhere}\n"
    "</style>\n<h1>Logship benchmark report</h1>\n";
/* json_write escapes "<", so no text in the data can end this element. */
static const char report_data_start[] = "<script type=\"application/json\" id=\"runs\">";

#define RUN_TIME   "Time since the start of the run", PLOT_TIME
#define TRACE_TIME "Time in the trace", PLOT_TIME

static const struct report_figure {
    const char *title, *note;
    const char *solid, *dashed; /* The keys of the series. */
    struct plot_axis x, y;
} report_figures[] = {
    {.title = "Throughput",
     .note = "solid: bound, dashed: created",
     .solid = "bound",
     .dashed = "created",
     .x = {RUN_TIME},
     .y = {"Pods per second", PLOT_COUNT}},
    {.title = "Latency",
     .note = "solid: median, dashed: 99th percentile",
     .solid = "p50",
     .dashed = "p99",
     .x = {RUN_TIME},
     .y = {"Time from creation to binding", PLOT_LATENCY}},
    {.title = "Latency distribution",
     .solid = "distribution",
     .x = {"Time from creation to binding", PLOT_LATENCY},
     .y = {"Bound pods within this time", PLOT_PERCENT}},
    {.title = "Waiting time",
     .solid = "waits",
     .x = {"Time in the queue", PLOT_LATENCY},
     .y = {"Placed pods within this time", PLOT_PERCENT}},
    {.title = "Completion time",
     .solid = "completions",
     .x = {"Time from arrival to end", PLOT_LATENCY},
     .y = {"Finished pods within this time", PLOT_PERCENT}},
    {.title = "CPU utilization",
     .solid = "cpu",
     .x = {TRACE_TIME},
     .y = {"Requested", PLOT_PERCENT}},
    {.title = "Memory utilization",
     .solid = "memory",
     .x = {TRACE_TIME},
     .y = {"Requested", PLOT_PERCENT}},
    {.title = "GPU utilization",
     .solid = "gpu",
     .x = {TRACE_TIME},
     .y = {"Requested", PLOT_PERCENT}},
    {.title = "GPU fragmentation",
     .solid = "fragmentation",
     .x = {TRACE_TIME},
     .y = {"Free but unusable (% of GPUs)", PLOT_COUNT}},
    {.title = "Nodes in use", .solid = "nodes", .x = {TRACE_TIME}, .y = {"Nodes", PLOT_COUNT}},
    {.title = "Waiting pods", .solid = "pending", .x = {TRACE_TIME}, .y = {"Pods", PLOT_COUNT}},
};

struct report_run {
    struct str name, side;
    struct mp figures, series;
    unsigned color;
    unsigned round; /* Counts the runs with the same name and side, starting at 1. */
};

/* The runs that have the same name. */
struct report_section {
    struct report_run *runs;
    size_t count;
    bool has_rounds;
};

static void report_put_text(struct str text, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        char c = text.p[i];
        if (c == '<' || c == '>' || c == '&' || c == '"' || c == '\'')
            buf_printf(out, "&#%d;", c);
        else
            buf_putc(out, c);
    }
}

void report_put_grouped(double value, struct buf *out)
{
    mem_auto char *digits = mem_printf("%.0f", value);
    for (size_t i = 0, n = strlen(digits); i < n; i++)
        buf_printf(out, "%s%c", i && (n - i) % 3 == 0 ? "," : "", digits[i]);
}

/* Numbers get thousands separators, and at least three significant digits. */
static void report_put_value(struct mp v, struct buf *out)
{
    if (v.type != MP_INT && v.type != MP_DOUBLE) {
        report_put_text(v.type == MP_STR    ? v.s
                        : v.type == MP_BOOL ? str_of(v.b ? "yes" : "no")
                                            : STR("–"),
                        out);
        return;
    }
    double number = v.type == MP_INT ? (double)v.i : v.d;
    if (number >= 1000 && number < 1e18)
        report_put_grouped(number, out);
    else
        buf_printf(out, fabs(number) < 10 ? "%.3g" : "%.4g", number);
}

static void report_put_row(const struct report_section *s, struct str title, struct buf *out)
{
    buf_puts(out, "<tr><th>");
    report_put_text(title, out);
    for (size_t i = 0; i < s->count; i++) {
        buf_puts(out, "<td>");
        report_put_value(mp_get_str(s->runs[i].figures, title), out);
    }
    buf_putc(out, '\n');
}

static void report_put_table(const struct report_section *s, struct buf *out)
{
    buf_puts(out, "<div class=\"table\"><table>\n");
    if (s->count > 1) buf_puts(out, "<thead><tr><td>");
    for (size_t i = 0; s->count > 1 && i < s->count; i++) {
        buf_printf(out, "<th class=\"c%u\">", s->runs[i].color);
        report_put_text(s->runs[i].side, out);
        if (s->has_rounds) buf_printf(out, "<br><small>round %u</small>", s->runs[i].round);
    }
    buf_puts(out, "<tbody>\n");
    for (size_t i = 0; i < s->count; i++) {
        mp_each(it, s->runs[i].figures) {
            size_t first = 0;
            while (first < i && mp_get_str(s->runs[first].figures, it.key).type == MP_END) first++;
            if (first == i) report_put_row(s, it.key, out);
        }
    }
    buf_puts(out, "</table></div>\n");
}

static void report_put_figure(const struct report_section *s, const struct report_figure *figure,
                              struct buf *out)
{
    mem_auto struct plot_line *lines = mem_alloc(2 * s->count * sizeof *lines);
    buf_auto struct buf legend = BUF_INIT;
    size_t count = 0;
    for (const struct report_run *run = s->runs; run < s->runs + s->count; run++) {
        size_t before = count;
        for (int dashed = figure->dashed != NULL; dashed >= 0; dashed--) {
            struct mp points = mp_get(run->series, dashed ? figure->dashed : figure->solid);
            if (points.type == MP_ARRAY && points.count >= 2)
                lines[count++] = (struct plot_line){points, run->color, dashed};
        }
        if (count == before || run->round > 1 || s->count == 1) continue;
        buf_printf(&legend, "<span class=\"c%u\">■ ", run->color);
        report_put_text(run->side, &legend);
        buf_puts(&legend, "</span>");
    }
    if (!count) return;
    buf_printf(out, "<figure><figcaption><b>%s</b> <small>%s</small><br>%.*s</figcaption>\n",
               figure->title, str_not_null(figure->note), STR_ARGS(buf_str(&legend)));
    report_plot(figure->x, figure->y, lines, count, out);
    buf_puts(out, "</figure>\n");
}

static void report_put_section(const struct report_section *s, struct buf *out)
{
    buf_puts(out, "<h2>");
    report_put_text(s->runs[0].name, out);
    buf_puts(out, "</h2>\n");
    report_put_table(s, out);
    buf_puts(out, "<div class=\"plots\">\n");
    for (size_t i = 0; i < COUNT_OF(report_figures); i++)
        report_put_figure(s, &report_figures[i], out);
    buf_puts(out, "</div>\n");
}

/* Reads the runs into `all`. A side has the same color in every section. */
static size_t report_read_runs(struct mp runs, struct report_run *all)
{
    size_t count = 0;
    unsigned sides = 0;
    for (struct mp_iter it = mp_items(runs); mp_iter_next(&it); count++) {
        struct report_run *run = &all[count];
        *run = (struct report_run){.name = mp_str(mp_get(it.value, "name")),
                                   .side = mp_str(mp_get(it.value, "side")),
                                   .figures = mp_get(it.value, "figures"),
                                   .series = mp_get(it.value, "series"),
                                   .color = REPORT_COLORS,
                                   .round = 1};
        for (const struct report_run *earlier = all; earlier < run; earlier++) {
            if (!str_eq(earlier->side, run->side)) continue;
            run->color = earlier->color;
            run->round += str_eq(earlier->name, run->name);
        }
        if (run->color == REPORT_COLORS) run->color = sides++ % REPORT_COLORS;
    }
    return count;
}

static void report_put_setup(struct mp setup, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    if (setup.type != MP_MAP || yaml_write(setup, &text)) return;
    buf_puts(out, "<details><summary>Versions, options and inputs</summary><pre>");
    report_put_text(buf_str(&text), out);
    buf_puts(out, "</pre></details>\n");
}

void report_page(struct str command, struct mp setup, struct mp runs, struct buf *out)
{
    mem_auto struct report_run *all = mem_alloc((runs.count + 1ULL) * sizeof *all);
    mem_auto struct report_run *same = mem_alloc((runs.count + 1ULL) * sizeof *same);
    size_t left = report_read_runs(runs, all);
    buf_puts(out, report_head);
    buf_puts(out, "<p><code>");
    report_put_text(command, out);
    buf_puts(out, "</code></p>\n");
    report_put_setup(setup, out);
    while (left) {
        struct report_section section = {.runs = same};
        struct str name = all[0].name;
        for (size_t i = 0; i < left; i++) {
            if (str_eq(all[i].name, name)) {
                section.has_rounds |= all[i].round > 1;
                same[section.count++] = all[i];
            } else {
                all[i - section.count] = all[i];
            }
        }
        left -= section.count;
        report_put_section(&section, out);
    }
    buf_puts(out, report_data_start);
    json_write(runs, out);
    buf_puts(out, "</script>\n</html>\n");
}

void report_series_add(struct record_list *series, const char *key, const double *xy, size_t points)
{
    record_list_auto struct record_list numbers = {0};
    for (size_t i = 0; i < 2 * points; i++) {
        /* Five significant digits are more than a plot can show, and keep the JSON short. */
        char text[32];
        snprintf(text, sizeof text, "%.5g", isfinite(xy[i]) ? xy[i] : 0);
        record_list_add(&numbers, FIELD_DOUBLE(NULL, strtod(text, NULL)));
    }
    if (points) record_list_add_pair(series, str_of(key), FIELD_LIST(NULL, &numbers));
}
