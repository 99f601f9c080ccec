#include "bench/measure/comparison.h"

#include "base/mem.h"
#include "bench/measure/latencies.h"
#include "proto/codec/json.h"

#include <math.h>
#include <stdio.h>

static double result_number(struct mp value)
{
    return value.type == MP_DOUBLE ? value.d : (double)mp_i64(value, 0);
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
        for (struct mp_iter it = mp_items(mp_get(results[i], name)); mp_iter_next(&it);)
            values[n++] = result_number(it.value);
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
    for (struct mp_iter it = mp_items(here[0]); mp_iter_next(&it);) {
        if (it.value.type == MP_STR || it.value.type == MP_BOOL || it.value.type == MP_ARRAY ||
            it.value.type == MP_MAP)
            continue;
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
