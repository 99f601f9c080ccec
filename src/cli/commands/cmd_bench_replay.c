/* `logship bench replay` replays the pod arrivals of a CSV trace or of a cluster's log. */
#include "base/files.h"
#include "bench/arrivals/log_arrivals.h"
#include "bench/replay/bench_replay.h"
#include "bench/replay/trace.h"
#include "cli/commands/bench_arguments.h"
#include "cli/commands/commands.h"
#include "history/replay/log_source.h"
#include "terminal/local_time.h"

#include <sys/stat.h>

static const char bench_replay_about[] =
    "Replay real pod arrivals, and report how well and how fast the pods were placed. The\n"
    "arrivals come from a CSV file, or from the log in the directory of a cluster or master:\n\n"
    "  logship bench replay pods.csv --node-list nodes.csv\n"
    "  logship bench replay /var/lib/logship --since 1d --scoring-strategy MostAllocated\n\n"
    "A list of pods has the columns cpu, memory or gpu, and optionally name, created, deleted or\n"
    "duration, scheduled, gpu_model and priority. A list of nodes has cpu, memory, and optionally\n"
    "name, gpu, gpu_model, pods and count.\n\n"
    "The replay runs in a temporary cluster unless --dir or --kubeconfig names one. It creates\n"
    "its own nodes and namespaces there, and deletes them afterwards.";

static struct bench_replay_options {
    struct bench_arguments shared;
    struct trace_options trace;
    const char *since, *until, *master, *speed;
    struct kubernetes_scoring scoring;
    unsigned connections, rounds;
    bool is_log;
} replay_asked = {.connections = 64, .scoring.gpu_weight = 1};

static const struct option_row bench_replay_rows[] = {
    {.name = "node-list",
     OPTION_IN(replay_asked.trace.node_list),
     .help = "FILE  CSV file with the nodes for a CSV trace"},
    {.name = "node-shape",
     OPTION_IN(replay_asked.trace.shapes),
     .help = "COUNT:cpu=64,memory=256Gi,gpu=8,pods=250,LABEL=VALUE  add COUNT nodes to a CSV "
             "trace; may be repeated"},
    {.name = "nodes",
     OPTION_IN(replay_asked.trace.nodes),
     .help = "N  leave out or copy nodes, evenly across the list, until there are N"},
    {.name = "without-node",
     OPTION_IN(replay_asked.trace.without),
     .help =
         "NAME  leave out this node, or all nodes with the label in LABEL=VALUE; may be repeated"},
    {.name = "column",
     OPTION_IN(replay_asked.trace.columns),
     .help = "MEANING=HEADER  read this column of the pods, as in memory_mib=RAM; may be repeated"},
    {.name = "node-column",
     OPTION_IN(replay_asked.trace.node_columns),
     .help = "MEANING=HEADER  the same for --node-list"},
    {.name = "time-unit",
     OPTION_IN(replay_asked.trace.time_unit),
     .help =
         "UNIT  unit of the numeric times in a CSV trace: d, h, m, s, ms, us or ns (default: s)"},
    {.name = "since",
     OPTION_IN(replay_asked.since),
     .help = "REV  start the log's period at this revision or time, such as 1d or "
             "2026-01-31T03:12:00Z"},
    {.name = "until",
     OPTION_IN(replay_asked.until),
     .help = "REV  end the log's period at this revision or time"},
    {.name = "master",
     OPTION_IN(replay_asked.master),
     .help = "NAME  read the log of this master, such as m1 (default: the longest log)"},
    {.name = "reschedule",
     OPTION_IN(replay_asked.trace.reschedule),
     .help = "also schedule the pods that were already running at the start of the log's period"},
    {.name = "no-deletions",
     OPTION_IN(replay_asked.trace.no_deletions),
     .help = "never delete a pod"},
    {.name = "speed",
     OPTION_IN(replay_asked.speed),
     .help =
         "FACTOR  run this many times faster than the trace (default: max, as fast as possible)"},
    {.name = "connections",
     OPTION_IN(replay_asked.connections),
     .help = "N  number of concurrent requests; 1 keeps the exact order (default: 64)"},
    {.name = "against-kubernetes",
     OPTION_IN(replay_asked.scoring.strategy),
     .help = "STRATEGY  compare with the Kubernetes on PATH, which scores all nodes by "
             "LeastAllocated, MostAllocated or RequestedToCapacityRatio"},
    {.name = "gpu-weight",
     OPTION_IN(replay_asked.scoring.gpu_weight),
     .help = "N  weight of nvidia.com/gpu in that strategy, beside 1 for CPU and for memory "
             "(default: 1)"},
    {.name = "rounds",
     OPTION_IN(replay_asked.rounds),
     .help = "N  number of runs on each side of a comparison (default: 3)"},
};

static int bench_replay_check_options(struct bench_replay_options *o, struct error *err)
{
    struct stat st;
    if (stat(o->trace.path, &st)) return files_errno(err, "read", o->trace.path);
    o->is_log = S_ISDIR(st.st_mode);
    bool counted = o->trace.nodes && str_to_u64(str_of(o->trace.nodes), &o->trace.node_count);
    const char *mistake = cluster_choices_contradiction(o->shared.sides, o->shared.against ? 2 : 1);
    const char *strategy = o->scoring.strategy;
    const struct bench_rule rules[] = {
        {mistake != NULL, mistake},
        {o->is_log && (o->trace.node_list || o->trace.shapes.count || o->trace.columns.count ||
                       o->trace.time_unit),
         "--node-list, --node-shape, --column and --time-unit are for a CSV trace; change the "
         "nodes of a log with --nodes or --without-node"},
        {!o->is_log && (o->since || o->until || o->master || o->trace.reschedule),
         "--since, --until, --master and --reschedule are for the directory of a log, not for a "
         "CSV trace"},
        {!o->is_log && !o->trace.node_list && !o->trace.shapes.count && !o->trace.nodes,
         "a CSV trace needs nodes: give --node-list FILE, or a shape as in --node-shape "
         "100:cpu=64,memory=256Gi"},
        {o->trace.node_columns.count && !o->trace.node_list, "--node-column needs --node-list"},
        {!o->connections || o->connections > 1000, "--connections must be from 1 to 1000"},
        {o->trace.nodes && (!counted || !o->trace.node_count || o->trace.node_count > 1000000),
         "--nodes must be a number from 1 to 1000000"},
        {o->rounds > 1000 || (o->rounds && !o->shared.against && !strategy),
         "--rounds needs --against or --against-kubernetes, and can be at most 1000"},
        {strategy && o->shared.against,
         "--against and --against-kubernetes cannot be used together"},
        {strategy && !kubernetes_has_strategy(strategy),
         "--against-kubernetes must be LeastAllocated, MostAllocated or RequestedToCapacityRatio"},
        {!o->scoring.gpu_weight || o->scoring.gpu_weight > (strategy ? 100 : 1),
         "--gpu-weight needs --against-kubernetes, and must be from 1 to 100"},
    };
    return bench_check_rules(rules, COUNT_OF(rules), err);
}

static int replay_parse_speed(const char *text, double *out, struct error *err)
{
    char *end;
    if (!text || strcmp(text, "max") == 0) return 0;
    *out = strtod(text, &end);
    if (end != text && (!*end || strcmp(end, "x") == 0) && *out >= 1e-3 && *out <= 1e12) return 0;
    return error_set(err, E_INVALID, "--speed %s: write a positive factor such as 60, or max",
                     text);
}

static int replay_read_log(const struct bench_replay_options *o, struct arrivals *a,
                           struct error *err)
{
    struct store *s;
    note_utc("bench", "since", o->since);
    note_utc("bench", "until", o->until);
    int rc = log_source_open(o->trace.path, o->master, &s, err);
    if (rc) return rc;
    rc = log_arrivals_read(s, o->since, o->until, a, err);
    store_close(s);
    if (rc || a->pod_count) return rc;
    return error_set(err, E_NOTFOUND,
                     "%s has no pod in this period; widen it with --since and --until",
                     o->trace.path);
}

int cmd_bench_replay(struct invocation *c, struct error *err)
{
    struct bench_replay_options *o = &replay_asked;
    struct bench_arguments *shared = &o->shared;
    int rc = bench_arguments_parse(
        c, bench_replay_about, (struct option_rows){bench_replay_rows, COUNT_OF(bench_replay_rows)},
        BENCH_USES_ALL, shared);
    if (rc) return rc;
    struct placement_quality recorded;
    struct arrivals *a = arrivals_new();
    struct bench_replay replay = {.arrivals = a,
                                  .name = c->operands[0],
                                  .connections = o->connections,
                                  .json = c->output == OUTPUT_JSON};
    o->trace.path = replay.name;
    bool compares = shared->against || o->scoring.strategy;
    if (o->scoring.strategy)
        shared->sides[1] = (struct cluster_choice){
            .source = CLUSTER_NEW_KUBERNETES, .title = "Kubernetes", .scoring = o->scoring};
    if (!compares) shared->sides->title = "replay";
    if (compares && !o->rounds) o->rounds = 3;
    rc = bench_replay_check_options(o, err);
    if (!rc && o->scoring.strategy) rc = kubernetes_check_programs(false, err);
    if (!rc) rc = replay_parse_speed(o->speed, &replay.speed, err);
    if (!rc) rc = bench_report_open(shared->report_path, shared->command_line, &replay.report, err);
    if (!rc) rc = o->is_log ? replay_read_log(o, a, err) : trace_read_csv(&o->trace, a, err);
    if (!rc && a->has_recorded_times && !o->trace.no_deletions) {
        placement_quality_of(a, NULL, &recorded);
        replay.recorded = &recorded;
    }
    if (!rc) rc = trace_apply_changes(&o->trace, a, err);
    rc = rc ? cli_usage(c, "%s", err->text)
            : bench_replay_measure(&replay, shared->sides, o->rounds, err);
    arrivals_free(a);
    return bench_finish(c, replay.report, rc, err);
}
