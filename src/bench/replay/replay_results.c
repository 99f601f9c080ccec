/* Presents the results of a replay as text, as JSON and in the HTML report, all from one table of figures. */
#include "bench/replay/bench_replay.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/measure/comparison.h"
#include "bench/report/report_page.h"
#include "proto/codec/json.h"

#include <stdio.h>

struct replay_figure {
    const char *key, *title;
    double value;
    int decimals;
    bool absent;
};

enum { REPLAY_FIGURES_MAX = 32 };
struct replay_figures {
    struct replay_figure rows[REPLAY_FIGURES_MAX]; /* A row without a key ends the list. */
};

/* If `results` is NULL, returns the figures of what really happened, which lack those about speed. */
static struct replay_figures replay_figures_of(const struct bench_replay *replay,
                                               const struct replay_results *results)
{
    static const struct replay_results none;
    const struct replay_results *r = results ? results : &none;
    const struct placement_quality *q = results ? &results->quality : replay->recorded;
    const struct quality_gauge *g = q->gauges;
    bool recorded = !results, no_nodes = recorded && !replay->arrivals->has_recorded_nodes,
         no_gpus = !q->has_gpus;
    double per_s = r->scheduled ? (double)r->scheduled / r->bound_s : 0;
    return (struct replay_figures){{
        {"nodes", "Nodes", .value = (double)q->nodes},
        {"pods", "Pods", .value = (double)q->pods},
        {"placed", "Pods placed", .value = (double)q->placed},
        {"unplaced", "Pods never placed", .value = (double)q->unplaced},
        {"preempted", "Pods preempted", .value = (double)q->evicted, .absent = recorded},
        {"delayed", "Pods that waited over 1 s", .value = (double)q->delayed},
        {"wait_p50_s", "Waiting time, median (s)", q->wait_p50_s, .decimals = 1},
        {"wait_p90_s", "Waiting time, 90th percentile (s)", q->wait_p90_s, .decimals = 1},
        {"wait_p99_s", "Waiting time, 99th percentile (s)", q->wait_p99_s, .decimals = 1},
        {"wait_max_s", "Waiting time, maximum (s)", q->wait_max_s, .decimals = 1},
        {"cpu_peak_percent", "CPU requested, peak (%)", g[GAUGE_CPU].peak, .decimals = 2},
        {"cpu_mean_percent", "CPU requested, mean (%)", g[GAUGE_CPU].mean, .decimals = 2},
        {"memory_peak_percent", "Memory requested, peak (%)", g[GAUGE_MEMORY].peak, .decimals = 2},
        {"memory_mean_percent", "Memory requested, mean (%)", g[GAUGE_MEMORY].mean, .decimals = 2},
        {"gpus_allocated_peak", "GPUs allocated, peak", q->gpus_peak, .absent = no_gpus},
        {"gpu_peak_percent", "GPUs allocated, peak (%)", g[GAUGE_GPU].peak, 2, .absent = no_gpus},
        {"gpu_mean_percent", "GPUs allocated, mean (%)", g[GAUGE_GPU].mean, 2, .absent = no_gpus},
        {"nodes_used_peak", "Nodes in use, peak", g[GAUGE_NODES].peak, .absent = no_nodes},
        {"nodes_used_mean", "Nodes in use, mean", g[GAUGE_NODES].mean, 1, .absent = no_nodes},
        {"trace_s", "Length of the trace (s)", replay->arrivals->end_s, .decimals = 1},
        {"replay_s", "Length of the replay (s)", r->seconds, 2, .absent = recorded},
        {"behind_s", "Longest lag behind --speed (s)", r->behind_s, 2,
         .absent = recorded || !replay->speed},
        {"bound_per_s", "Pods bound per second", per_s, 1, .absent = recorded},
        {"p50_ms", "Latency, median (ms)", r->latency.p50_ms, 1, .absent = recorded},
        {"p99_ms", "Latency, 99th percentile (ms)", r->latency.p99_ms, 1, .absent = recorded},
        {"total_cpu_us", "CPU time per pod (us)", r->cpu_us, .absent = recorded || !r->cpu_us},
    }};
}

static void replay_add_figures(const struct bench_replay *replay,
                               const struct replay_results *results, bool by_title,
                               struct record_list *out)
{
    const struct replay_figures all = replay_figures_of(replay, results);
    for (const struct replay_figure *f = all.rows; f->key; f++) {
        double scale = pow(10, f->decimals);
        if (f->absent) continue;
        record_list_add_pair(out, str_of(by_title ? f->title : f->key),
                             f->decimals ? FIELD_DOUBLE(NULL, round(f->value * scale) / scale)
                                         : FIELD_ROUNDED(NULL, f->value));
    }
}

static void replay_print_json(const struct bench_replay *replay, struct record_field figures)
{
    record_list_auto struct record_list recorded = {0};
    if (replay->recorded) replay_add_figures(replay, NULL, false, &recorded);
    bench_print(RECORD(figures, OMIT_EMPTY(FIELD_MAP("recorded", FIELD_PAIRS(&recorded)))));
}

void replay_show(const struct bench_replay *replay, const struct replay_results *results, bool json)
{
    if (json) {
        record_list_auto struct record_list figures = {0};
        replay_add_figures(replay, results, false, &figures);
        replay_print_json(replay,
                          FIELD_GROUP(FIELD_TEXT("bench", "replay"), FIELD_PAIRS(&figures)));
        return;
    }
    const struct replay_figures own = replay_figures_of(replay, results);
    const struct replay_figures recorded = replay->recorded ? replay_figures_of(replay, NULL) : own;
    if (replay->recorded) printf("%-34s %12s %12s\n", "", "replay", "recorded");
    for (size_t i = 0; own.rows[i].key; i++) {
        const struct replay_figure *f = &own.rows[i];
        if (f->absent) continue;
        printf("%-34s %12.*f", f->title, f->decimals, f->value);
        if (replay->recorded && !recorded.rows[i].absent)
            printf(" %12.*f", f->decimals, recorded.rows[i].value);
        putchar('\n');
    }
    if (results->unplaced.len) puts("\nThe first pods that were never placed:");
    for (struct str rest = buf_str(&results->unplaced), line;
         str_split(&rest, '\n', &line) && line.n;)
        printf("  %.*s\n", STR_ARGS(line));
}

void replay_show_comparison(const struct bench_replay *replay, const struct replay_results *results,
                            size_t rounds, bool json)
{
    record_list_auto struct record_list all = {0};
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    mem_auto struct mp *maps = mem_alloc(2 * rounds * sizeof *maps);
    for (size_t i = 0; i < 2 * rounds; i++) {
        record_list_auto struct record_list figures = {0};
        replay_add_figures(replay, &results[i], false, &figures);
        record_list_add(&all, RECORD(FIELD_PAIRS(&figures)));
    }
    struct mp_iter it = mp_items(record_list_end(&all));
    for (size_t i = 0; mp_iter_next(&it); i++) maps[i] = it.value;
    comparison_table(maps, maps + rounds, rounds, json, &text);
    if (json && !json_parse(text.data, text.len, &packed, NULL)) {
        replay_print_json(replay, FIELD_ITEMS_OF(&packed));
        return;
    }
    fputs(text.data, stdout);
    if (!replay->recorded) return;
    const struct replay_figures recorded = replay_figures_of(replay, NULL);
    printf("\n%-26s  recorded\n", "");
    for (const struct replay_figure *f = recorded.rows; f->key; f++)
        if (!f->absent) printf("%-26s  %.*f\n", f->key, f->decimals, f->value);
}

static const char *const replay_series_keys[GAUGE_COUNT] = {[GAUGE_CPU] = "cpu",
                                                            [GAUGE_MEMORY] = "memory",
                                                            [GAUGE_GPU] = "gpu",
                                                            [GAUGE_NODES] = "nodes",
                                                            [GAUGE_PENDING] = "pending"};

void replay_report(const struct bench_replay *replay, const struct replay_results *results,
                   struct bench_recorder *recorder)
{
    record_list_auto struct record_list figures = {0};
    const struct placement_quality *q = &results->quality;
    replay_add_figures(replay, results, true, &figures);
    for (size_t g = 0; g < GAUGE_COUNT; g++)
        if (g != GAUGE_GPU || q->has_gpus)
            bench_recorder_series(recorder, replay_series_keys[g], q->gauges[g].xy, q->points);
    bench_recorder_finish(recorder, RECORD(FIELD_PAIRS(&figures)));
}

void replay_report_recorded(const struct bench_replay *replay)
{
    record_list_auto struct record_list figures = {0}, series = {0};
    buf_auto struct buf name = BUF_INIT;
    const struct placement_quality *q = replay->recorded;
    if (!q) return;
    printable_put(str_of(replay->name), &name);
    replay_add_figures(replay, NULL, true, &figures);
    for (size_t g = 0; g < GAUGE_COUNT; g++)
        if ((g != GAUGE_GPU || q->has_gpus) &&
            (g != GAUGE_NODES || replay->arrivals->has_recorded_nodes))
            report_series_add(&series, replay_series_keys[g], q->gauges[g].xy, q->points);
    bench_report_add(replay->report,
                     RECORD(FIELD_TEXT("name", &name), FIELD_TEXT("side", "recorded"),
                            FIELD_MAP("figures", FIELD_PAIRS(&figures)),
                            FIELD_MAP("series", FIELD_PAIRS(&series))));
}
