/* `logship bench replay` replays the pod arrivals of a CSV trace or of a cluster's log. */
#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/csv_arrivals.h"
#include "bench/arrivals/log_arrivals.h"
#include "bench/replay/bench_replay.h"
#include "bench/servers/node_shape.h"
#include "cli/commands/commands.h"
#include "history/replay/log_source.h"
#include "client/concurrent/api_jobs.h"
#include "proto/scalar/quantity.h"
#include "terminal/local_time.h"
#include "terminal/print.h"

#include <sys/stat.h>

static const char replay_about[] =
    "Replay real pod arrivals, and report how well and how fast the pods were placed. The\n"
    "arrivals come from a CSV file, or from the log in the directory of a cluster or master:\n\n"
    "  logship bench replay pods.csv --node-list nodes.csv\n"
    "  logship bench replay /var/lib/logship --since 1d --scoring-strategy MostAllocated\n\n"
    "A list of pods has the columns cpu, memory or gpu, and optionally name, created, deleted or\n"
    "duration, scheduled, gpu_model and priority. A list of nodes has cpu, memory, and optionally\n"
    "name, gpu, gpu_model, pods and count.\n\n"
    "The replay runs in a temporary cluster unless --dir or --kubeconfig names one. It creates\n"
    "its own nodes and namespaces there, and deletes them afterwards.";

static struct replay_options {
    struct cluster_choice sides[2];
    const char *trace, *node_list, *time_unit, *since, *until, *master, *nodes, *speed;
    const char *against, *report, *output;
    struct option_list shapes, without, columns, node_columns;
    unsigned connections, rounds;
    bool no_deletions, reschedule;
    /* These are derived from the options. */
    uint64_t node_count;
    bool is_log;
} replay_asked = {.connections = 64};

static struct option_rows replay_passed_rows;
static const struct option_row replay_rows[] = {
    {.name = "node-list",
     OPTION_IN(replay_asked.node_list),
     .help = "FILE  CSV file with the nodes for a CSV trace"},
    {.name = "node-shape",
     OPTION_IN(replay_asked.shapes),
     .help = "COUNT:cpu=64,memory=256Gi,gpu=8,pods=250,LABEL=VALUE  add COUNT nodes to a CSV "
             "trace; may be repeated"},
    {.name = "nodes",
     OPTION_IN(replay_asked.nodes),
     .help = "N  leave out or copy nodes, evenly across the list, until there are N"},
    {.name = "without-node",
     OPTION_IN(replay_asked.without),
     .help =
         "NAME  leave out this node, or all nodes with the label in LABEL=VALUE; may be repeated"},
    {.name = "column",
     OPTION_IN(replay_asked.columns),
     .help = "MEANING=HEADER  read this column of the pods, as in memory_mib=RAM; may be repeated"},
    {.name = "node-column",
     OPTION_IN(replay_asked.node_columns),
     .help = "MEANING=HEADER  the same for --node-list"},
    {.name = "time-unit",
     OPTION_IN(replay_asked.time_unit),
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
     OPTION_IN(replay_asked.reschedule),
     .help = "also schedule the pods that were already running at the start of the log's period"},
    {.name = "no-deletions", OPTION_IN(replay_asked.no_deletions), .help = "never delete a pod"},
    {.name = "speed",
     OPTION_IN(replay_asked.speed),
     .help =
         "FACTOR  run this many times faster than the trace (default: max, as fast as possible)"},
    {.name = "connections",
     OPTION_IN(replay_asked.connections),
     .help = "N  number of concurrent requests; 1 keeps the exact order (default: 64)"},
    {.name = "", .type = OPTION_ROWS, .value = &replay_passed_rows, .help = ""},
    {.name = "program",
     OPTION_IN(replay_asked.sides[0].program),
     .help = "PATH  logship binary to start the cluster with"},
    {.name = "api-port",
     OPTION_IN(replay_asked.sides[0].port),
     .help = "PORT  API port of the first master (default: a free port, starting at 20000)"},
    {.name = "dir",
     OPTION_IN(replay_asked.sides[0].dir),
     .help = "DIR  replay into this running cluster"},
    {.name = "kubeconfig",
     OPTION_IN(replay_asked.sides[0].access.kubeconfig),
     .help =
         "FILE  replay into the cluster in this kubeconfig, which can be any Kubernetes cluster"},
    {.name = "context",
     OPTION_IN(replay_asked.sides[0].access.context),
     .help = "NAME  kubeconfig context to use"},
    {.name = "processes",
     OPTION_IN(replay_asked.sides[0].processes),
     .help = "NAMES  that cluster's control plane processes, if they run on this machine, for "
             "measuring their CPU time"},
    {.name = "against",
     OPTION_IN(replay_asked.against),
     .help = "FILE  compare with another logship binary, or with the cluster in a kubeconfig"},
    {.name = "rounds",
     OPTION_IN(replay_asked.rounds),
     .help = "N  number of runs on each side, with --against (default: 3)"},
    {.name = "report",
     OPTION_IN(replay_asked.report),
     .help = "FILE  also write an HTML report with plots of throughput, latency and utilization"},
    {.name = "output", OPTION_IN(replay_asked.output), .help = "json  print the results as JSON"},
    {.name = "o", OPTION_IN(replay_asked.output), .help = "json  same as --output"},
};

/* --- options --- */

static int replay_choose_sides(struct replay_options *o, struct arena *arena, struct error *err)
{
    struct cluster_choice *first = &o->sides[0];
    first->title = o->against ? "this build" : "replay";
    first->passed = passed_options_given();
    int rc = o->against ? cluster_choice_against(first, o->against, arena, &o->sides[1], err) : 0;
    if (first->dir) first->source = CLUSTER_IN_DIR;
    if (first->access.kubeconfig || first->access.context) first->source = CLUSTER_IN_KUBECONFIG;
    if (!rc) rc = cluster_choice_check_program(first, "program", arena, err);
    const char *mistake = rc ? NULL : cluster_choices_contradiction(o->sides, o->against ? 2 : 1);
    return mistake ? error_set(err, E_INVALID, "%s", mistake) : rc;
}

static int replay_check_options(struct replay_options *o, struct error *err)
{
    struct stat st;
    if (stat(o->trace, &st)) return files_errno(err, "read", o->trace);
    o->is_log = S_ISDIR(st.st_mode);
    bool counted = o->nodes && str_to_u64(str_of(o->nodes), &o->node_count);
    const struct {
        bool wrong;
        const char *text;
    } rules[] = {
        {o->is_log && (o->node_list || o->shapes.count || o->columns.count || o->time_unit),
         "--node-list, --node-shape, --column and --time-unit are for a CSV trace; change the "
         "nodes of a log with --nodes or --without-node"},
        {!o->is_log && (o->since || o->until || o->master || o->reschedule),
         "--since, --until, --master and --reschedule are for the directory of a log, not for a "
         "CSV trace"},
        {!o->is_log && !o->node_list && !o->shapes.count && !o->nodes,
         "a CSV trace needs nodes: give --node-list FILE, or a shape as in --node-shape "
         "100:cpu=64,memory=256Gi"},
        {o->node_columns.count && !o->node_list, "--node-column needs --node-list"},
        {!o->connections || o->connections > 1000, "--connections must be from 1 to 1000"},
        {o->nodes && (!counted || !o->node_count || o->node_count > 1000000),
         "--nodes must be a number from 1 to 1000000"},
        {o->rounds > 1000 || (o->rounds && !o->against),
         "--rounds needs --against, and can be at most 1000"},
        {o->output && strcmp(o->output, "json") != 0, "--output must be json"},
    };
    for (size_t i = 0; i < COUNT_OF(rules); i++)
        if (rules[i].wrong) return error_set(err, E_INVALID, "%s", rules[i].text);
    return 0;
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

static int replay_parse_time_unit(const char *text, double *out_s, struct error *err)
{
    static const struct {
        const char *name;
        double seconds;
    } units[] = {{"d", 86400}, {"h", 3600},  {"m", 60},   {"s", 1},
                 {"ms", 1e-3}, {"us", 1e-6}, {"ns", 1e-9}};
    for (size_t i = 0; text && i < COUNT_OF(units); i++)
        if (strcmp(text, units[i].name) == 0) *out_s = units[i].seconds;
    return !text || *out_s
               ? 0
               : error_set(err, E_INVALID, "--time-unit %s: write d, h, m, s, ms, us or ns", text);
}

/* --- reading the arrivals --- */

/* The defaults are those of `logship simnodes`. */
static int replay_add_shape(struct arrivals *a, const char *text, struct error *err)
{
    struct node_shape s = {0};
    record_list_auto struct record_list labels = {0}, amounts = {0};
    buf_auto struct buf packed = BUF_INIT;
    int rc = node_shape_parse(text, &s, err);
    for (size_t i = 0; i < s.labels.count; i++) {
        struct str value = str_of(s.labels.items[i]), key;
        str_split(&value, '=', &key);
        bool gpu = str_is(key, "gpu");
        record_list_add_pair(gpu ? &amounts : &labels,
                             gpu                        ? STR(ARRIVAL_GPU)
                             : str_is(key, "gpu_model") ? STR(ARRIVAL_GPU_LABEL)
                                                        : key,
                             FIELD_TEXT(NULL, value));
    }
    record_write(&packed, RECORD(FIELD_MAP("labels", FIELD_PAIRS(&labels)),
                                 FIELD_MAP("allocatable", FIELD_TEXT("cpu", s.cpu ? s.cpu : "32"),
                                           FIELD_TEXT("memory", s.memory ? s.memory : "64Gi"),
                                           FIELD_TEXT("pods", s.pods ? s.pods : "110"),
                                           FIELD_PAIRS(&amounts))));
    struct mp node = mp_read_buf(&packed), allocatable = mp_get(node, "allocatable");
    int64_t amount;
    for (struct mp_iter it = mp_items(allocatable); !rc && mp_iter_next(&it);)
        if (!quantity_value(it.value.s, &amount) || amount < 0)
            rc = error_set(err, E_INVALID,
                           "--node-shape %s: '%.*s' is not a quantity such as 64 or 256Gi", text,
                           STR_ARGS(it.value.s));
    if (!rc) rc = arrivals_add_nodes(a, s.count, mp_get(node, "labels"), allocatable, err);
    node_shape_free(&s);
    return rc;
}

static int replay_read_text(const char *path, struct buf *out, struct error *err)
{
    buf_clear(out);
    int rc = text_file_read_bytes(path, CSV_FILE_MAX, out, err);
    if (!rc) text_decode(out);
    return rc;
}

static int replay_read_csv(const struct replay_options *o, struct arrivals *a, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    struct csv_options pods = {.columns = o->columns}, nodes = {.columns = o->node_columns};
    int rc = replay_parse_time_unit(o->time_unit, &pods.time_unit_s, err);
    if (!rc && o->node_list) rc = replay_read_text(o->node_list, &text, err);
    if (!rc && o->node_list)
        rc = csv_arrivals_read_nodes(a, o->node_list, buf_str(&text), &nodes, err);
    for (size_t i = 0; !rc && i < o->shapes.count; i++)
        rc = replay_add_shape(a, o->shapes.items[i], err);
    if (!rc && !o->node_list && !o->shapes.count) {
        arrivals_note(
            a, "each node has 32 CPUs, 64Gi of memory and no GPU; --node-shape changes that");
        rc = replay_add_shape(a, o->nodes, err);
    }
    if (!rc) rc = replay_read_text(o->trace, &text, err);
    return rc ? rc : csv_arrivals_read_pods(a, o->trace, buf_str(&text), &pods, err);
}

static int replay_read_log(const struct replay_options *o, struct arrivals *a, struct error *err)
{
    struct store *s;
    note_utc("bench", "since", o->since);
    note_utc("bench", "until", o->until);
    int rc = log_source_open(o->trace, o->master, &s, err);
    if (rc) return rc;
    rc = log_arrivals_read(s, o->since, o->until, a, err);
    store_close(s);
    if (rc || a->pod_count) return rc;
    return error_set(err, E_NOTFOUND,
                     "%s has no pod in this period; widen it with --since and --until", o->trace);
}

static int replay_apply_changes(const struct replay_options *o, struct arrivals *a,
                                struct error *err)
{
    for (size_t i = 0; i < o->without.count; i++)
        if (arrivals_skip_nodes(a, o->without.items[i], err))
            return error_wrap(err, E_NOTFOUND, "--without-node");
    if (o->node_count) arrivals_resize(a, o->node_count);
    if (o->reschedule) arrivals_reschedule(a);
    if (o->no_deletions) arrivals_drop_deletions(a);
    size_t nodes = 0, skipped = 0;
    for (size_t i = 0; i < a->node_count; i++) nodes += !a->nodes[i].skipped;
    for (size_t i = 0; i < a->pod_count; i++) skipped += a->pods[i].skipped;
    if (skipped)
        arrivals_note(a, "%zu pods are left out together with the nodes that they belong to",
                      skipped);
    return nodes ? 0 : error_set(err, E_INVALID, "there is no node to place the pods on");
}

/* --- running --- */

/* Runs all rounds, alternating between the sides, and prints the results. */
static int replay_measure(struct replay_options *o, const struct bench_replay *replay,
                          struct error *err)
{
    size_t sides = o->against ? 2 : 1, rounds = o->rounds ? o->rounds : o->against ? 3 : 1;
    mem_auto struct replay_results *results = mem_zalloc(sides * rounds * sizeof *results);
    int rc = 0;
    for (struct str rest = buf_str(&replay->arrivals->notes), line;
         str_split(&rest, '\n', &line) && line.n;)
        print_line(stderr, "note: %.*s", STR_ARGS(line));
    bench_catch_interrupts();
    for (size_t i = 0; !rc && i < sides * rounds; i++) {
        struct cluster_choice *side = &o->sides[i % sides];
        struct test_cluster cluster;
        if (o->against)
            print_line(stderr, "round %zu of %zu, %s", i / sides + 1, rounds, side->title);
        rc = test_cluster_open(&cluster, side, false, err);
        if (!rc)
            rc = bench_replay_run(replay, &cluster, &results[i % sides * rounds + i / sides], err);
        test_cluster_close(&cluster);
    }
    if (results[sides * rounds - 1].finished) {
        if (o->against)
            replay_show_comparison(replay, results, rounds, o->output != NULL);
        else
            replay_show(replay, results, o->output != NULL);
        replay_report_recorded(replay);
    }
    for (size_t i = 0; i < sides * rounds; i++) buf_free(&results[i].unplaced);
    return rc;
}

int cmd_bench_replay(int argc, char **argv)
{
    struct replay_options *o = &replay_asked;
    /* This copy keeps the original order, because parsing reorders argv. */
    mem_auto char **given = mem_copy(argv, ((size_t)argc + 1) * sizeof *argv);
    replay_passed_rows = *passed_options_rows(PASSED_BY_BENCH);
    int words = 0,
        rc = OPTIONS_PARSE("bench replay", replay_about, replay_rows, argc - 1, argv + 1, &words);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    struct placement_quality recorded;
    struct arrivals *a = arrivals_new();
    o->trace = argv[2];
    struct bench_replay replay = {.arrivals = a, .name = o->trace, .connections = o->connections};
    rc = words == 1 ? replay_check_options(o, &err)
                    : error_set(&err, E_INVALID,
                                "name one CSV file of pods, or the directory of a cluster; "
                                "a CSV file of nodes follows --node-list");
    if (!rc) rc = replay_choose_sides(o, a->arena, &err);
    if (!rc) rc = replay_parse_speed(o->speed, &replay.speed, &err);
    if (!rc) rc = bench_report_open(o->report, argc, given, &replay.report, &err);
    if (!rc) rc = o->is_log ? replay_read_log(o, a, &err) : replay_read_csv(o, a, &err);
    if (!rc && a->has_recorded_times && !o->no_deletions) {
        placement_quality_of(a, NULL, &recorded);
        replay.recorded = &recorded;
    }
    if (!rc) rc = replay_apply_changes(o, a, &err);
    int status = rc ? 2 : !replay_measure(o, &replay, &err) ? 0 : bench_interrupts ? 130 : 1;
    if (status) cli_fail("bench replay", &err);
    if (bench_report_close(replay.report, &err)) status = cli_fail("bench replay", &err);
    arrivals_free(a);
    return status;
}
