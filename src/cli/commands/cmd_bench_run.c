/* `logship bench run` and `logship bench table` run workload files in the format of Kubernetes' scheduler_perf. */
#include "base/mem.h"
#include "bench/servers/children.h"
#include "bench/suite/suite_output.h"
#include "bench/suite/table_caption.h"
#include "cli/commands/commands.h"
#include "proto/scalar/duration.h"
#include "terminal/print.h"

#include <unistd.h>

static const char run_about[] =
    "Run workload files in the format of Kubernetes' scheduler_perf, and print each result beside\n"
    "its threshold. Without a FILE, run the workloads that ship with Logship. Each workload gets\n"
    "a new cluster with three masters, unless --dir or --kubeconfig names a running one.\n\n"
    "  logship bench run --list\n"
    "  logship bench run --name ChartPods --against /usr/bin/logship\n"
    "  logship bench run misc/performance-config.yaml --labels integration-test\n"
    "  logship bench run FILE --name SchedulingBasic/500Nodes --kubeconfig ~/.kube/config\n\n"
    "The exit status is 1 if a workload fails, cannot run, or misses its threshold.";

static const char table_about[] =
    "Compare this build with Kubernetes, and print the results as a Markdown table. etcd,\n"
    "kube-apiserver, kube-scheduler and kube-controller-manager must be on PATH. Each run starts\n"
    "a new cluster on loopback addresses in a temporary directory, and the sides alternate.\n"
    "Without a FILE, run the workloads with the label 'table' that ship with Logship.\n\n"
    "  logship bench table > table.md\n"
    "  logship bench table --name ChartPods/1000Nodes_5000Pods --rounds 1 --time-limit 0";

static struct suite_arguments {
    struct suite_selection selection;
    struct cluster_choice first;
    const char *against, *timeout, *heartbeat, *time_limit, *kubelet, *report, *output;
    unsigned rounds, connections;
    bool list, strict, memory;
} suite_asked = {.timeout = "2m", .heartbeat = "20s", .connections = 64};

static struct option_rows suite_passed_rows;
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
    {.name = "timeout",
     OPTION_IN(suite_asked.timeout),
     .help = "DURATION  fail a workload whose pods make no progress for this long (default: 2m)"},
    {.name = "program",
     OPTION_IN(suite_asked.first.program),
     .help = "PATH  logship binary to start the cluster with"},
    {.name = "api-port",
     OPTION_IN(suite_asked.first.port),
     .help = "PORT  API port of the first master (default: a free port, starting at 20000)"},
    {.name = "", .type = OPTION_ROWS, .value = &suite_passed_rows, .help = ""},
    {.name = "report",
     OPTION_IN(suite_asked.report),
     .help = "FILE  also write an HTML report with plots of throughput and latency"},
    {.name = "output", OPTION_IN(suite_asked.output), .help = "json  print the results as JSON"},
    {.name = "o", OPTION_IN(suite_asked.output), .help = "json  same as --output"},
};
static struct option_rows suite_shared_rows = {suite_rows, COUNT_OF(suite_rows)};

static const struct option_row run_rows[] = {
    {.name = "list",
     OPTION_IN(suite_asked.list),
     .help = "list the workloads and what they need that is not supported, without running them"},
    {.name = "", .type = OPTION_ROWS, .value = &suite_shared_rows, .help = ""},
    {.name = "dir",
     OPTION_IN(suite_asked.first.dir),
     .help = "DIR  use this running local cluster"},
    {.name = "kubeconfig",
     OPTION_IN(suite_asked.first.access.kubeconfig),
     .help = "FILE  use the cluster in this kubeconfig, which can be any Kubernetes cluster"},
    {.name = "context",
     OPTION_IN(suite_asked.first.access.context),
     .help = "NAME  kubeconfig context to use"},
    {.name = "processes",
     OPTION_IN(suite_asked.first.processes),
     .help = "NAMES  that cluster's control plane processes, if they run on this machine, for "
             "measuring their CPU time and memory"},
    {.name = "against",
     OPTION_IN(suite_asked.against),
     .help = "FILE  compare with another logship binary, or with the cluster in a kubeconfig"},
    {.name = "rounds",
     OPTION_IN(suite_asked.rounds),
     .help = "N  number of runs of each workload on each side (default: 1, or 3 with --against)"},
    {.name = "time-limit",
     OPTION_IN(suite_asked.time_limit),
     .help = "DURATION  stop creating measured pods after this time (default: 0, no limit)"},
    {.name = "memory",
     OPTION_IN(suite_asked.memory),
     .help = "wait 10 s after each measurement before reading the servers' memory"},
    {.name = "strict",
     OPTION_IN(suite_asked.strict),
     .help = "do not run workloads with settings that cannot be applied, such as feature gates"},
    {.name = "topic",
     OPTION_IN(suite_asked.selection.topic),
     .help =
         "NAME  topic of thresholds that have several (default: the name of the file's directory)"},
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
     OPTION_IN(suite_asked.against),
     .help = "PATH  add columns for another logship binary"},
    {.name = "rounds",
     OPTION_IN(suite_asked.rounds),
     .help = "N  number of runs of each workload on each side (default: 5)"},
    {.name = "time-limit",
     OPTION_IN(suite_asked.time_limit),
     .help =
         "DURATION  stop creating measured pods after this time; 0 means no limit (default: 5s)"},
};

/* --- options --- */

static int seconds_of_option(const char *name, const char *text, double *out, struct error *err)
{
    int64_t ns = 0;
    if (text && (duration_parse(str_of(text), &ns, NULL) || ns < 0))
        return error_set(err, E_INVALID, "--%s %s: write a duration such as 30s", name, text);
    *out = (double)ns / 1e9;
    return 0;
}

static const char *contradiction(const struct suite *s, const struct suite_arguments *a)
{
    const char *mistake = cluster_choices_contradiction(s->sides, s->side_count);
    if (mistake) return mistake;
    if (!a->connections || a->connections > 1000) return "--connections must be from 1 to 1000";
    if (!a->rounds || a->rounds > 1000) return "--rounds must be from 1 to 1000";
    if (s->options.stall_s <= 0) return "--timeout must be positive";
    if (a->kubelet && strcmp(a->kubelet, "client") != 0) return "--kubelet must be client";
    if (a->output && strcmp(a->output, "json") != 0) return "--output must be json";
    return a->list && a->report ? "--list runs nothing, so there is no --report" : NULL;
}

static int configure_suite(struct suite *s, const struct suite_arguments *a, bool table,
                           struct error *err)
{
    struct cluster_choice *first = &s->sides[s->side_count++];
    struct run_options *o = &s->options;
    *first = a->first;
    first->title = table ? "Logship" : "this build";
    first->passed = passed_options_given();
    if (table)
        s->sides[s->side_count++] =
            (struct cluster_choice){.source = CLUSTER_NEW_KUBERNETES, .title = "Kubernetes"};
    int rc = a->against ? cluster_choice_against(first, a->against, s->arena,
                                                 &s->sides[s->side_count++], err)
                        : 0;
    if (first->dir) first->source = CLUSTER_IN_DIR;
    if (first->access.kubeconfig || first->access.context) first->source = CLUSTER_IN_KUBECONFIG;
    if (!rc && table && a->against && !s->sides[2].program)
        rc = error_set(err, E_INVALID, "--against %s: this is not a logship binary", a->against);
    if (table) s->sides[2].title = "Other build";
    s->rounds = a->rounds;
    *o = (struct run_options){.connections = a->connections, .rests = a->memory};
    /* Simulated nodes exist only in a new Logship cluster, and all sides must do the same work. */
    o->client_kubelet = a->kubelet != NULL;
    for (size_t i = 0; i < s->side_count; i++)
        o->client_kubelet |= s->sides[i].source != CLUSTER_NEW_LOGSHIP;
    if (!rc) rc = cluster_choice_check_program(first, "program", s->arena, err);
    if (!rc) rc = seconds_of_option("timeout", a->timeout, &o->stall_s, err);
    if (!rc) rc = seconds_of_option("heartbeat", a->heartbeat, &o->heartbeat_s, err);
    if (!rc) rc = seconds_of_option("time-limit", a->time_limit, &o->limit_s, err);
    const char *mistake = rc ? NULL : contradiction(s, a);
    return mistake ? error_set(err, E_INVALID, "%s", mistake) : rc;
}

/* --- running --- */

static void flush_text(struct buf *text, FILE *to)
{
    if (text->len) fwrite(text->data, 1, text->len, to);
    fflush(to);
    buf_clear(text);
}

/* Names the workloads that cannot run and the settings that have no effect, before any time is spent. */
static void announce_limitations(struct suite *s, bool strict)
{
    size_t unapplied = 0;
    for (struct suite_entry *e = s->entries; e < s->entries + s->count; e++) {
        if (!e->err.code && strict && e->loaded.plan.unapplied.count)
            error_set(&e->err, E_UNSUPPORTED, "--strict requires that every setting is applied");
        if (e->err.code) print_line(stderr, "%s cannot run: %s", e->workload->name, e->err.text);
        unapplied += !e->err.code && e->loaded.plan.unapplied.count;
    }
    if (unapplied)
        print_line(
            stderr,
            "%zu of %zu workloads run without some of their settings, such as feature gates; "
            "the results and --list name them, and --strict leaves these workloads out",
            unapplied, s->count);
}

static void run_each_workload(struct suite *s, bool json)
{
    buf_auto struct buf text = BUF_INIT;
    if (!json) suite_put_heading(s, &text);
    flush_text(&text, stdout);
    for (size_t i = 0; i < s->count && !bench_interrupts; i++) {
        for (unsigned round = 0; round < s->rounds; round++)
            suite_run_round(s, &s->entries[i], round);
        if (!json) suite_put_results(s, &s->entries[i], &text);
        flush_text(&text, stdout);
    }
    if (json) suite_put_json(s, "run", NULL, &text);
    flush_text(&text, stdout);
}

/* Each round covers all workloads, so that a slow period of the machine does not hit all rounds of one workload. */
static void run_table_rounds(struct suite *s, bool json)
{
    buf_auto struct buf text = BUF_INIT, caption = BUF_INIT;
    unsigned round = 0;
    for (; round < s->rounds && !bench_interrupts; round++) {
        for (struct suite_entry *e = s->entries; e < s->entries + s->count; e++) {
            bool failed = e->err.code;
            suite_run_round(s, e, round);
            if (e->err.code && !failed) print_line(stderr, "  %s", e->err.text);
        }
    }
    table_caption(s, round, &caption);
    if (bench_interrupts) buf_puts(&caption, " The last round was interrupted.");
    if (json)
        suite_put_json(s, "table", caption.data, &text);
    else
        suite_put_markdown(s, caption.data, &text);
    flush_text(&text, stdout);
}

static int run_suite(struct suite *s, const struct suite_arguments *a, bool table)
{
    buf_auto struct buf text = BUF_INIT;
    if (a->list) {
        s->side_count = 0;
        if (a->output)
            suite_put_json(s, "run", NULL, &text);
        else
            suite_put_list(s, &text);
        flush_text(&text, stdout);
        return 0;
    }
    announce_limitations(s, a->strict);
    bench_catch_interrupts();
    (table ? run_table_rounds : run_each_workload)(s, a->output != NULL);
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(suite_verdict(&s->entries[i]), "ok") != 0) return bench_interrupts ? 130 : 1;
    return bench_interrupts ? 130 : 0;
}

static int suite_command(int argc, char **argv, bool table)
{
    struct suite_arguments *a = &suite_asked;
    const char *verb = table ? "bench table" : "bench run";
    mem_auto char **given =
        mem_copy(argv, ((size_t)argc + 1) * sizeof *argv); /* Parsing reorders argv. */
    suite_passed_rows = *passed_options_rows(PASSED_BY_BENCH);
    a->rounds = UINT32_MAX;
    int files = 0,
        rc = table ? OPTIONS_PARSE(verb, table_about, table_rows, argc - 1, argv + 1, &files)
                   : OPTIONS_PARSE(verb, run_about, run_rows, argc - 1, argv + 1, &files);
    if (rc) return rc > 0 ? 0 : 2;
    if (a->rounds == UINT32_MAX) a->rounds = table ? 5 : a->against ? 3 : 1;
    if (table && !a->time_limit) a->time_limit = "5s";
    a->selection.files = (struct option_list){(const char **)argv + 2, (size_t)files};
    a->selection.default_labels = a->list ? "" : table && !files ? "table" : "performance";
    struct suite s = {0};
    struct error err = {0};
    bool controllers = false;
    rc = suite_select(&s, &a->selection, &err);
    if (!rc) rc = configure_suite(&s, a, table, &err);
    for (size_t i = 0; i < s.count; i++) controllers |= s.entries[i].loaded.needs_controllers;
    if (!rc && table) rc = kubernetes_check_programs(controllers, &err);
    if (!rc) rc = bench_report_open(a->report, argc, given, &s.options.report, &err);
    int status = rc ? 2 : run_suite(&s, a, table);
    if (rc || bench_report_close(s.options.report, &err)) {
        cli_fail(verb, &err);
        status += !status;
    }
    suite_free(&s);
    return status;
}

int cmd_bench_run(int argc, char **argv)
{
    return suite_command(argc, argv, false);
}

int cmd_bench_table(int argc, char **argv)
{
    return suite_command(argc, argv, true);
}
