/* The figures of a replay, which its text, its JSON and its HTML report all take from one table. */
#include "bench/replay/bench_replay.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/report/report_page.h"

#include <assert.h>

struct replay_figure {
    const char *key, *title;
    double value;
    int decimals;
    bool absent;
};

enum { REPLAY_FIGURES_MAX = 64 };
struct replay_figures {
    struct replay_figure rows[REPLAY_FIGURES_MAX];
    size_t count;
};

static void figures_append(struct replay_figures *all, const struct replay_figure *rows,
                           size_t count, bool absent)
{
    assert(all->count + count <= REPLAY_FIGURES_MAX);
    for (size_t i = 0; i < count; i++) {
        all->rows[all->count] = rows[i];
        all->rows[all->count++].absent |= absent;
    }
}

static void figures_add_pods(struct replay_figures *all, const struct placement_quality *q,
                             const struct replay_results *r, bool recorded)
{
    const double *waits_s = q->waits.percentiles_s;
    const struct replay_figure rows[] = {
        {"nodes", "Nodes", .value = (double)q->nodes},
        {"pods", "Pods", .value = (double)q->pods},
        {"placed", "Pods placed", .value = (double)q->placed},
        {"unplaced", "Pods never placed", .value = (double)q->unplaced},
        {"wrong_placements", "Wrong placements", .value = (double)r->wrong.count,
         .absent = recorded},
        {"preempted", "Pods preempted", .value = (double)q->evicted, .absent = recorded},
        {"delayed", "Pods that waited over 1 s", .value = (double)q->delayed},
        {"wait_mean_s", "Waiting time, mean (s)", q->waits.mean_s, .decimals = 1},
        {"wait_p50_s", "Waiting time, median (s)", waits_s[50], .decimals = 1},
        {"wait_p90_s", "Waiting time, 90th percentile (s)", waits_s[90], .decimals = 1},
        {"wait_p99_s", "Waiting time, 99th percentile (s)", waits_s[99], .decimals = 1},
        {"wait_max_s", "Waiting time, maximum (s)", waits_s[100], .decimals = 1},
    };
    figures_append(all, rows, COUNT_OF(rows), false);
}

static void figures_add_completions(struct replay_figures *all, const struct placement_quality *q,
                                    bool absent)
{
    const double *times_s = q->completions.percentiles_s;
    const struct replay_figure rows[] = {
        {"completion_mean_s", "Completion time, mean (s)", q->completions.mean_s, .decimals = 1},
        {"completion_p50_s", "Completion time, median (s)", times_s[50], .decimals = 1},
        {"completion_p90_s", "Completion time, 90th perc. (s)", times_s[90], .decimals = 1},
        {"completion_p99_s", "Completion time, 99th perc. (s)", times_s[99], .decimals = 1},
        {"makespan_s", "Makespan (s)", q->makespan_s, .decimals = 1},
    };
    figures_append(all, rows, COUNT_OF(rows), absent || !q->completions.count);
}

static void figures_add_fairness(struct replay_figures *all, const struct fairness *f)
{
    const struct replay_figure rows[] = {
        {"fairness", "Fairness between namespaces", f->index, .decimals = 3},
        {"namespace_wait_p90_min_s", "Best namespace, 90th perc. wait (s)", f->lowest_wait_p90_s,
         .decimals = 1},
        {"namespace_wait_p90_max_s", "Worst namespace, 90th perc. wait (s)", f->highest_wait_p90_s,
         .decimals = 1},
    };
    figures_append(all, rows, COUNT_OF(rows), f->count < 2);
}

static void figures_add_gauges(struct replay_figures *all, const struct placement_quality *q,
                               bool no_nodes)
{
    const struct quality_gauge *g = q->gauges;
    const bool no_gpus = !q->has_gpus;
    const struct replay_figure rows[] = {
        {"cpu_peak_percent", "CPU requested, peak (%)", g[GAUGE_CPU].peak, .decimals = 2},
        {"cpu_mean_percent", "CPU requested, mean (%)", g[GAUGE_CPU].mean, .decimals = 2},
        {"memory_peak_percent", "Memory requested, peak (%)", g[GAUGE_MEMORY].peak, .decimals = 2},
        {"memory_mean_percent", "Memory requested, mean (%)", g[GAUGE_MEMORY].mean, .decimals = 2},
        {"gpus_allocated_peak", "GPUs allocated, peak", q->gpus_peak, .absent = no_gpus},
        {"gpu_peak_percent", "GPUs allocated, peak (%)", g[GAUGE_GPU].peak, 2, .absent = no_gpus},
        {"gpu_mean_percent", "GPUs allocated, mean (%)", g[GAUGE_GPU].mean, 2, .absent = no_gpus},
        {"gpu_fragmented_peak_percent", "GPUs fragmented, peak (%)", g[GAUGE_FRAGMENTATION].peak, 2,
         .absent = no_gpus || no_nodes},
        {"gpu_fragmented_mean_percent", "GPUs fragmented, mean (%)", g[GAUGE_FRAGMENTATION].mean, 2,
         .absent = no_gpus || no_nodes},
        {"nodes_used_peak", "Nodes in use, peak", g[GAUGE_NODES].peak, .absent = no_nodes},
        {"nodes_used_mean", "Nodes in use, mean", g[GAUGE_NODES].mean, 1, .absent = no_nodes},
    };
    figures_append(all, rows, COUNT_OF(rows), false);
}

static void figures_add_costs(struct replay_figures *all, const struct bench_replay *replay,
                              const struct replay_results *r)
{
    const double pods = (double)r->scheduled, total_s = r->cpu_s + r->scheduler.cpu_s;
    const bool is_inside = !r->scheduler.peak_mb, is_alone = !replay_compares_schedulers(replay);
    const struct replay_figure rows[] = {
        {"replay_s", "Length of the replay (s)", r->seconds, .decimals = 2},
        {"behind_s", "Longest lag behind --speed (s)", r->behind_s, 2, .absent = !replay->speed},
        {"skips", "Time skips while a pod fit", (double)r->skips,
         .absent = replay->pacing != PACING_LOCKSTEP},
        {"bound_per_s", "Pods bound per second", pods ? pods / r->bound_s : 0, .decimals = 1},
        {"p50_ms", "Latency, median (ms)", r->latency.p50_ms, .decimals = 1},
        {"p99_ms", "Latency, 99th percentile (ms)", r->latency.p99_ms, .decimals = 1},
        {"total_cpu_us", "CPU time per pod (us)", pods ? total_s * 1e6 / pods : 0,
         .absent = !pods || !total_s},
        {"scheduler_cpu_s", "Scheduler, CPU time (s)", r->scheduler.cpu_s, 2, .absent = is_inside},
        {"scheduler_peak_mb", "Scheduler, peak memory (MiB)", r->scheduler.peak_mb,
         .absent = is_inside},
        {"server_cpu_s", "Server, CPU time (s)", r->cpu_s, 2, .absent = is_alone},
        {"server_peak_mb", "Server, peak memory (MiB)", r->server_peak_mb, .absent = is_alone},
    };
    figures_append(all, rows, COUNT_OF(rows), !r->finished);
}

static bool replay_knows_nodes(const struct bench_replay *replay,
                               const struct replay_results *results)
{
    return results || replay->arrivals->has_recorded_nodes;
}

/* If `results` is NULL, returns the figures of what really happened. Every result has the same rows. */
static struct replay_figures replay_figures_of(const struct bench_replay *replay,
                                               const struct replay_results *results)
{
    static const struct replay_results none;
    const struct replay_results *r = results ? results : &none;
    const struct placement_quality *q = results ? &results->quality : replay->recorded;
    const struct replay_figure length = {"trace_s", "Length of the trace (s)",
                                         replay->arrivals->end_s, .decimals = 1};
    struct replay_figures all = {0};
    figures_add_pods(&all, q, r, !results);
    figures_add_completions(&all, q, !replay->arrivals->runs_from_placement);
    figures_add_fairness(&all, &r->fairness);
    figures_add_gauges(&all, q, !replay_knows_nodes(replay, results));
    figures_append(&all, &length, 1, false);
    figures_add_costs(&all, replay, r);
    return all;
}

void replay_add_figures(const struct bench_replay *replay, const struct replay_results *results,
                        enum figure_naming naming, struct record_list *out)
{
    const struct replay_figures all = replay_figures_of(replay, results);
    for (const struct replay_figure *f = all.rows; f < all.rows + all.count; f++) {
        double scale = pow(10, f->decimals);
        if (f->absent) continue;
        record_list_add_pair(out, str_of(naming == FIGURES_BY_TITLE ? f->title : f->key),
                             f->decimals ? FIELD_DOUBLE(NULL, round(f->value * scale) / scale)
                                         : FIELD_ROUNDED(NULL, f->value));
    }
}

void replay_put_figures(const struct bench_replay *replay, const struct replay_results *results,
                        struct buf *out)
{
    const struct replay_figures own = replay_figures_of(replay, results);
    const struct replay_figures recorded = replay->recorded ? replay_figures_of(replay, NULL) : own;
    if (replay->recorded) buf_printf(out, "%-36s %12s %12s\n", "", "replay", "recorded");
    for (size_t i = 0; i < own.count; i++) {
        const struct replay_figure *f = &own.rows[i];
        if (f->absent) continue;
        buf_printf(out, "%-36s %12.*f", f->title, f->decimals, f->value);
        if (replay->recorded && !recorded.rows[i].absent)
            buf_printf(out, " %12.*f", f->decimals, recorded.rows[i].value);
        buf_putc(out, '\n');
    }
}

void replay_put_recorded(const struct bench_replay *replay, struct buf *out)
{
    const struct replay_figures all = replay_figures_of(replay, NULL);
    buf_printf(out, "\n%-26s  recorded\n", "");
    for (const struct replay_figure *f = all.rows; f < all.rows + all.count; f++)
        if (!f->absent) buf_printf(out, "%-26s  %.*f\n", f->key, f->decimals, f->value);
}

/* --- the report --- */

/* The axis is logarithmic, so shorter times are drawn as one second. */
static void series_add_times(struct record_list *series, const char *key,
                             const struct quality_times *times)
{
    enum { POINTS = COUNT_OF(times->percentiles_s) };
    double xy[2 * POINTS];
    for (size_t i = 0; i < POINTS; i++) {
        xy[2 * i] = fmax(times->percentiles_s[i], 1);
        xy[2 * i + 1] = (double)i;
    }
    if (times->percentiles_s[POINTS - 1] > 0) report_series_add(series, key, xy, POINTS);
}

static void replay_add_series(const struct bench_replay *replay,
                              const struct replay_results *results, struct record_list *series)
{
    static const char *const keys[GAUGE_COUNT] = {
        [GAUGE_CPU] = "cpu",     [GAUGE_MEMORY] = "memory",
        [GAUGE_GPU] = "gpu",     [GAUGE_FRAGMENTATION] = "fragmentation",
        [GAUGE_NODES] = "nodes", [GAUGE_PENDING] = "pending"};
    const struct placement_quality *q = results ? &results->quality : replay->recorded;
    for (size_t g = 0; g < GAUGE_COUNT; g++) {
        const bool needs_gpus = g == GAUGE_GPU || g == GAUGE_FRAGMENTATION,
                   needs_nodes = g == GAUGE_NODES || g == GAUGE_FRAGMENTATION;
        if ((!needs_gpus || q->has_gpus) && (!needs_nodes || replay_knows_nodes(replay, results)))
            report_series_add(series, keys[g], q->gauges[g].xy, q->points);
    }
    series_add_times(series, "waits", &q->waits);
    if (replay->arrivals->runs_from_placement)
        series_add_times(series, "completions", &q->completions);
}

void replay_report(const struct bench_replay *replay, const char *side,
                   const struct replay_results *results, struct bench_recorder *recorder)
{
    record_list_auto struct record_list figures = {0}, series = {0};
    if (results && replay_compares_schedulers(replay))
        record_list_add_pair(&figures, STR("Result"), FIELD_TEXT(NULL, replay_verdict(results, 1)));
    if (!results || results->finished) {
        replay_add_figures(replay, results, FIGURES_BY_TITLE, &figures);
        replay_add_series(replay, results, &series);
    }
    if (recorder) bench_recorder_add_series(recorder, &series);
    if (recorder) bench_recorder_finish(recorder, FIELD_NONE);
    bench_report_add(replay->report, replay->name, side, RECORD(FIELD_PAIRS(&figures)), &series);
}
