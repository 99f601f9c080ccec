#include "bench/measure/comparison.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/measure/latencies.h"
#include "proto/codec/json.h"

#include <math.h>
#include <stdio.h>

static double result_number(struct mp value)
{
    return value.type == MP_DOUBLE ? value.d : (double)mp_i64(value, 0);
}

static bool result_is_number(struct mp value)
{
    return value.type != MP_STR && value.type != MP_BOOL && value.type != MP_ARRAY &&
           value.type != MP_MAP;
}

struct summary summary_of(const struct mp *results, size_t rounds, struct str name)
{
    mem_auto double *values = mem_alloc(rounds * sizeof *values);
    size_t n = 0;
    for (size_t i = 0; i < rounds; i++) {
        struct mp value = mp_get_str(results[i], name);
        if (value.type != MP_END) values[n++] = result_number(value);
    }
    if (!n) return (struct summary){.known = false};
    bench_sort(values, n);
    return (struct summary){true, values[n / 2], values[0], values[n - 1]};
}

struct summary summary_of_samples(const struct mp *results, size_t rounds, const char *name,
                                  unsigned percentile)
{
    size_t total = 0, n = 0, needed = bench_samples_needed(percentile);
    for (size_t i = 0; i < rounds; i++) total += mp_get(results[i], name).count;
    if (!total || total < needed) return (struct summary){.known = false};
    mem_auto double *values = mem_zalloc(total * sizeof *values);
    struct summary s = {.known = true, .min = INFINITY};
    bool has_range = true;
    for (size_t i = 0; i < rounds; i++) {
        size_t first = n;
        mp_each(it, mp_get(results[i], name)) values[n++] = result_number(it.value);
        has_range &= n - first >= needed;
        if (!has_range) continue;
        bench_sort(values + first, n - first);
        double own = values[first + (n - first) * percentile / 100];
        s.min = fmin(s.min, own);
        s.max = fmax(s.max, own);
    }
    bench_sort(values, n);
    s.median = values[n * percentile / 100];
    if (!has_range) s.min = s.max = s.median;
    return s;
}

static void put_summary_json(const struct summary *s, struct buf *out)
{
    if (s->known)
        buf_printf(out, "[%g,%g,%g]", s->min, s->median, s->max);
    else
        buf_puts(out, "null");
}

static void put_summary(const struct summary *s, struct buf *out)
{
    const double values[] = {s->median, s->min, s->max};
    static const char *const before[] = {"", " (", " to "};
    buf_auto struct buf text = BUF_INIT;
    for (int i = 0; i < 3; i++) {
        buf_puts(&text, before[i]);
        buf_printf(&text, values[i] < 1000 ? "%.4g" : "%.0f", values[i]);
    }
    buf_putc(&text, ')');
    buf_printf(out, "  %-30s", s->known ? text.data : "-");
}

void comparison_table(const struct mp *here, const struct mp *there, size_t rounds, bool json,
                      struct buf *out)
{
    if (!json) buf_printf(out, "%-26s  %-30s  %-30s  %s\n", "", "this build", "the other", "ratio");
    buf_puts(out, json ? "{" : "");
    bool first = true;
    mp_each(it, here[0]) {
        if (!result_is_number(it.value)) continue;
        struct summary a = summary_of(here, rounds, it.key), b = summary_of(there, rounds, it.key);
        if (json) {
            buf_printf(out, "%s\"%.*s\":{\"here\":", first ? "" : ",", STR_ARGS(it.key));
            put_summary_json(&a, out);
            buf_puts(out, ",\"there\":");
            put_summary_json(&b, out);
            buf_putc(out, '}');
        } else {
            buf_printf(out, "%-26.*s", STR_ARGS(it.key));
            put_summary(&a, out);
            put_summary(&b, out);
            if (b.median > 0) buf_printf(out, "  %.2f", a.median / b.median);
            buf_putc(out, '\n');
        }
        first = false;
    }
    buf_puts(out, json ? "}\n" : "");
}

int comparison_print(const struct buf *results, size_t rounds, bool json, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT;
    mem_auto struct mp *maps = mem_zalloc(2 * rounds * sizeof *maps);
    for (size_t i = 0; i < 2 * rounds; i++) {
        int rc = json_parse_response(buf_str(&results[i]), &packed, err);
        if (rc) return error_wrap(err, rc, "cannot read the results of round %zu", i % rounds + 1);
    }
    struct mp_cursor c = {packed.data, packed.data + packed.len};
    for (size_t i = 0; i < 2 * rounds && mp_next(&c, &maps[i]);) i++;
    comparison_table(maps, maps + rounds, rounds, json, &text);
    fputs(text.data, stdout);
    return 0;
}

/* --- any number of sides --- */

static struct summary summary_of_array(struct mp rounds, struct str name)
{
    mem_auto struct mp *maps = mem_alloc((rounds.count + 1ULL) * sizeof *maps);
    size_t count = 0;
    mp_each(it, rounds) maps[count++] = it.value;
    return summary_of(maps, count, name);
}

void comparison_add_ranges(struct mp rounds, struct record_list *out)
{
    mp_each(it, mp_at(rounds, 0)) {
        if (!result_is_number(it.value)) continue;
        const struct summary s = summary_of_array(rounds, it.key);
        record_list_add_pair(out, it.key,
                             FIELD_ARRAY(NULL, FIELD_DOUBLE(NULL, s.min),
                                         FIELD_DOUBLE(NULL, s.median), FIELD_DOUBLE(NULL, s.max)));
    }
}

struct result_names {
    struct str *items;
    size_t count, cap;
};

/* Adds the names that are new, each after the one that precedes it in the map. */
static void result_names_merge(struct result_names *names, struct mp results)
{
    size_t after = 0;
    mp_each(it, results) {
        size_t at = 0;
        if (!result_is_number(it.value)) continue;
        while (at < names->count && !str_eq(names->items[at], it.key)) at++;
        if (at == names->count) {
            mem_grow(names->items, names->count, names->cap, 32);
            at = after;
            memmove(names->items + at + 1, names->items + at,
                    (names->count++ - at) * sizeof *names->items);
            names->items[at] = it.key;
        }
        after = at + 1;
    }
}

enum { HEADING_ROWS = 2 };

/* The column without a side has the names. */
static void put_cell(const struct compared_side *side, const struct result_names *names, size_t row,
                     struct buf *out)
{
    if (row < HEADING_ROWS) {
        printable_put(str_of(!side ? (row ? "Result" : "")
                             : row ? side->verdict
                                   : side->title),
                      out);
        return;
    }
    const struct str name = names->items[row - HEADING_ROWS];
    const struct summary s = side ? summary_of_array(side->rounds, name) : (struct summary){0};
    if (!s.known) printable_put(side ? STR("-") : name, out);
    if (s.known) buf_printf(out, "%.12g", s.median);
    if (s.min < s.max) buf_printf(out, " (%.12g to %.12g)", s.min, s.max);
}

void comparison_put_columns(const struct compared_side *sides, size_t count, struct buf *out)
{
    struct result_names names = {0};
    for (size_t i = 0; i < count; i++) result_names_merge(&names, mp_at(sides[i].rounds, 0));
    const size_t columns = count + 1, cell_count = (HEADING_ROWS + names.count) * columns;
    mem_auto struct buf *cells = mem_zalloc(cell_count * sizeof *cells);
    mem_auto int *widths = mem_zalloc(columns * sizeof *widths);
    for (size_t i = 0; i < cell_count; i++) {
        const size_t column = i % columns;
        put_cell(column ? &sides[column - 1] : NULL, &names, i / columns, &cells[i]);
        if (widths[column] < (int)cells[i].len) widths[column] = (int)cells[i].len;
    }
    for (size_t i = 0; i < cell_count; i++) {
        const size_t column = i % columns;
        buf_printf(out, "%*s%s", column ? widths[column] + 2 : -widths[0],
                   str_not_null(cells[i].data), column == count ? "\n" : "");
        buf_free(&cells[i]);
    }
    mem_free(names.items);
}
