/* `logship bench run` and `logship bench table` run workload files in the format of Kubernetes' scheduler_perf. */
#include "base/files.h"
#include "bench/suite/suite.h"
#include "cli/commands/bench_arguments.h"
#include "cli/commands/commands.h"

static const char run_about[] =
    "Run workload files in the format of Kubernetes' scheduler_perf, and print each result beside\n"
    "its threshold. Without a FILE, run the workloads that ship with Logship. Each workload gets\n"
    "a new cluster with three masters, unless --dir or --kubeconfig names a running one.\n\n"
    "  logship bench run --list\n"
    "  logship bench run --name ChartPods --against /usr/bin/logship\n"
    "  logship bench run --name ChartPods --scheduler logship --scheduler kube-scheduler\n"
    "  logship bench run misc/performance-config.yaml --labels integration-test\n"
    "  logship bench run FILE --name SchedulingBasic/500Nodes --kubeconfig ~/.kube/config\n\n"
    "The exit status is 1 if a workload fails, cannot run, or misses its threshold.";

static const char table_about[] =
    "Compare this build with Kubernetes, and print the results as Markdown tables. etcd (3.5 or "
    "later),\n"
    "kube-apiserver, kube-scheduler and kube-controller-manager must be on PATH. Each run starts\n"
    "a new cluster on loopback addresses in a temporary directory, and the sides alternate.\n"
    "Without a FILE, run the workloads with the label 'table' that ship with Logship.\n\n"
    "  logship bench table > table.md\n"
    "  logship bench table --labels short --time-limit 0 --save results\n"
    "  logship bench table --name ChartPods/1000Nodes_5000Pods --rounds 1 --time-limit 0";

static struct suite_arguments {
    struct suite_selection selection;
    struct bench_arguments shared;
    struct option_duration timeout, heartbeat, time_limit, steady;
    const char *kubelet, *save_dir;
    unsigned rounds, connections;
    bool list, strict, memory, keep;
} suite_asked = {
    .timeout.ms = 120000, .heartbeat.ms = 20000, .rounds = UINT32_MAX, .connections = 64};

static const struct option_row suite_rows[] = {
    {.name = "name",
     OPTION_IN(suite_asked.selection.names),
     .help = "PATTERN  select workloads by TESTCASE/WORKLOAD, where each part is a regular "
             "expression; may be repeated"},
    {.name = "labels",
     OPTION_IN(suite_asked.selection.labels),
     .help = "LIST  select workloads that have these labels, and not those with a minus sign, as "
             "in performance,-short; '' selects all"},
    {.name = "param",
     OPTION_IN(suite_asked.selection.params),
     .help = "NAME=VALUE  replace a parameter of the workloads; may be repeated"},
    {.name = "connections",
     OPTION_IN(suite_asked.connections),
     .help = "N  number of concurrent requests that create pods or nodes (default: 64)"},
    {.name = "steady",
     OPTION_IN(suite_asked.steady),
     .help = "DURATION  after a warm-up, replace pods and repeat operations for at least this "
             "long; 0 measures one batch (default: 10s in a table, otherwise 0)"},
    {.name = "timeout",
     OPTION_IN(suite_asked.timeout),
     .help = "DURATION  fail a workload whose pods make no progress for this long (default: 2m)"},
};
static struct option_rows suite_shared_rows = {suite_rows, COUNT_OF(suite_rows)};

static const struct option_row run_rows[] = {
    {.name = "list",
     OPTION_IN(suite_asked.list),
     .help = "list the workloads and their unsupported settings, without running them"},
    {.name = "", .type = OPTION_ROWS, .value = &suite_shared_rows, .help = ""},
    {.name = "rounds",
     OPTION_IN(suite_asked.rounds),
     .help = "N  number of runs of each workload on each side (default: 1, or 3 with --against)"},
    {.name = "time-limit",
     OPTION_IN(suite_asked.time_limit),
     .help = "DURATION  stop creating measured pods after this time (default: 0, no limit)"},
    {.name = "memory",
     OPTION_IN(suite_asked.memory),
     .help = "wait 10 s after each measurement before reading the servers' memory"},
    {.name = "keep",
     OPTION_IN(suite_asked.keep),
     .help = "leave the workload's objects in a running cluster, instead of deleting them"},
    {.name = "strict",
     OPTION_IN(suite_asked.strict),
     .help = "do not run workloads with settings that cannot be applied, such as feature gates"},
    {.name = "topic",
     OPTION_IN(suite_asked.selection.topic),
     .help = "NAME  which threshold to use if a workload has one per topic (default: the name of "
             "the file's directory)"},
    {.name = "heartbeat",
     OPTION_IN(suite_asked.heartbeat),
     .help = "DURATION  interval for renewing the nodes' Leases in a running cluster, or 0 "
             "(default: 20s)"},
    {.name = "kubelet",
     OPTION_IN(suite_asked.kubelet),
     .help = "client  let the client report pods as running, instead of simulated nodes"},
};

static const struct option_row table_rows[] = {
    {.name = "", .type = OPTION_ROWS, .value = &suite_shared_rows, .help = ""},
    {.name = "against",
     OPTION_IN(suite_asked.shared.against),
     .help = "PATH  add columns for another logship binary"},
    {.name = "rounds",
     OPTION_IN(suite_asked.rounds),
     .help = "N  number of runs of each workload on each side (default: 5)"},
    {.name = "time-limit",
     OPTION_IN(suite_asked.time_limit),
     .help =
         "DURATION  fill clusters with as many pods as Kubernetes takes in this time; 0 means no "
         "limit (default: 5s)"},
    {.name = "save",
     OPTION_IN(suite_asked.save_dir),
     .help = "DIR  write the results so far to table.md and table.json here, after each workload"},
};

static int configure_suite(struct suite *s, const struct suite_arguments *a, struct error *err)
{
    const char *against = a->shared.against;
    do s->sides[s->side_count] = a->shared.sides[s->side_count];
    while (++s->side_count < a->shared.schedulers.count);
    if (s->is_table)
        s->sides[s->side_count++] =
            (struct cluster_choice){.source = CLUSTER_NEW_KUBERNETES, .title = "Kubernetes"};
    if (against) s->sides[s->side_count++] = a->shared.sides[1];
    if (s->is_table) {
        s->sides[0].title = "Logship";
        s->sides[2].title = "Other build";
    }
    s->rounds = a->rounds != UINT32_MAX ? a->rounds : s->is_table ? 5 : against ? 3 : 1;
    s->options = (struct run_options){
        .connections = a->connections,
        .stall_s = (double)a->timeout.ms / 1e3,
        .heartbeat_s = (double)a->heartbeat.ms / 1e3,
        .limit_s = s->is_table && !a->time_limit.text ? 5 : (double)a->time_limit.ms / 1e3,
        .steady_s = s->is_table && !a->steady.text ? 10 : (double)a->steady.ms / 1e3,
        .keeps_samples = s->is_table,
        .client_kubelet = a->kubelet != NULL,
        .keeps_objects = a->keep,
        .rests = a->memory};
    /* Simulated nodes exist only in a new Logship cluster, and all sides must do the same work. */
    for (size_t i = 0; i < s->side_count; i++)
        s->options.client_kubelet |= s->sides[i].source != CLUSTER_NEW_LOGSHIP;
    const char *mistake = cluster_choices_contradiction(s->sides, s->side_count);
    const struct bench_rule rules[] = {
        {mistake != NULL, mistake},
        {s->is_table && against && !s->sides[2].program, "--against must name a logship binary"},
        {!a->connections || a->connections > 1000, "--connections must be from 1 to 1000"},
        {!s->rounds || s->rounds > 1000, "--rounds must be from 1 to 1000"},
        {a->keep && s->sides[0].source == CLUSTER_NEW_LOGSHIP,
         "--keep requires --dir or --kubeconfig"},
        {a->keep && s->rounds > 1, "--keep allows only one round"},
        {!a->timeout.ms, "--timeout must be positive"},
        {a->kubelet && strcmp(a->kubelet, "client") != 0, "--kubelet must be client"},
        {a->shared.save_dir && (a->list || !a->shared.schedulers.count),
         "--save needs --scheduler, and cannot be used with --list"},
        {a->list && a->shared.report_path, "--list and --report cannot be used together"},
    };
    return bench_check_rules(rules, COUNT_OF(rules), err);
}

static int run_and_save(struct suite *s, bool json, struct error *err)
{
    const bool has_succeeded = suite_run(s, json);
    const int rc = s->save_dir && !s->is_table ? suite_save(s, err) : 0;
    return rc ? rc : !has_succeeded;
}

static int suite_command(struct invocation *c, bool table, struct error *err)
{
    struct suite_arguments *a = &suite_asked;
    struct suite s = {.is_table = table,
                      .is_strict = a->strict,
                      .save_dir = table ? a->save_dir : a->shared.save_dir};
    bool controllers = false, json = c->output == OUTPUT_JSON;
    a->selection.files = (struct option_list){(const char **)c->operands, (size_t)c->operand_count};
    a->selection.default_labels = a->list                      ? ""
                                  : table && !c->operand_count ? "table"
                                                               : "performance";
    int rc = suite_select(&s, &a->selection, err);
    if (!rc) rc = configure_suite(&s, a, err);
    for (size_t i = 0; i < s.count; i++) controllers |= s.entries[i].loaded.needs_controllers != 0;
    if (!rc && table) rc = kubernetes_check_programs(controllers, err);
    if (!rc && a->save_dir) rc = files_make_dirs(a->save_dir, err);
    if (!rc) rc = bench_open_outputs(&a->shared, &s.options.report, err);
    if (!rc && suite_compares_schedulers(&s)) suite_describe(&s, a->shared.command_line);
    if (rc)
        rc = cli_usage(c, "%s", err->text);
    else if (a->list)
        suite_list(&s, json);
    else
        rc = bench_finish(c, s.options.report, run_and_save(&s, json, err), err);
    suite_free(&s);
    return rc;
}

int cmd_bench_run(struct invocation *c, struct error *err)
{
    int rc = bench_arguments_parse(c, run_about, (struct option_rows){run_rows, COUNT_OF(run_rows)},
                                   BENCH_USES_ALL | BENCH_USES_SCHEDULERS, &suite_asked.shared);
    return rc ? rc : suite_command(c, false, err);
}

int cmd_bench_table(struct invocation *c, struct error *err)
{
    int rc = bench_arguments_parse(c, table_about,
                                   (struct option_rows){table_rows, COUNT_OF(table_rows)},
                                   BENCH_USES_REPORT, &suite_asked.shared);
    return rc ? rc : suite_command(c, true, err);
}
