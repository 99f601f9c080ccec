/* `logship bench` measures the speed of a cluster with three masters, in which every write is synced to disk on a
 * quorum. */
#include "base/mem.h"
#include "bench/builtin/builtin.h"
#include "bench/builtin/pod_templates.h"
#include "bench/measure/comparison.h"
#include "bench/servers/node_shape.h"
#include "cli/commands/commands.h"
#include "setup/local/ports.h"
#include "setup/master/master_args.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char about[] =
    "Measure the performance of a cluster. Unless --dir names a running cluster, the benchmark\n"
    "starts one in a temporary directory, with three masters, simulated nodes, and every write\n"
    "synced to disk.\n\n"
    "  logship bench run       run workload files in the format of Kubernetes' scheduler_perf\n"
    "  logship bench table     compare this build with the Kubernetes programs on PATH\n"
    "  logship bench replay    replay the pod arrivals of a CSV trace or of a cluster's log\n"
    "  logship bench schedule  create pods through the API and wait until all are bound\n"
    "  logship bench rollout   replace the pods of a Deployment with a rolling update\n"
    "  logship bench list      list all pods several times, as JSON and as a table\n"
    "  logship bench watch     open many watches on one namespace and write to it\n"
    "  logship bench place     run only the scheduler, without a cluster\n\n"
    "With a kubeconfig, 'bench schedule' and 'bench rollout' measure any Kubernetes cluster,\n"
    "using its 'default' namespace. With --against, the benchmark alternates between two builds\n"
    "or clusters for several rounds:\n\n"
    "  logship bench schedule --against /usr/bin/logship         # another build\n"
    "  logship bench schedule --against ~/.kube/config \\\n"
    "      --processes kube-apiserver,etcd,kube-scheduler        # another cluster";

static void show_failures(const struct failure_results *f)
{
    printf("%-28s %llu nodes with %llu pods; containers of %llu pods\n", "failed",
           (unsigned long long)f->nodes, (unsigned long long)f->displaced,
           (unsigned long long)f->failed);
    printf("%-28s %llu pods; p50 %.1f ms, p99 %.1f ms, max %.1f ms after the failure\n",
           "placed again", (unsigned long long)f->placed, f->after.p50_ms, f->after.p99_ms,
           f->after.max_ms);
}

static void show_schedule(const struct bench_request *b, const struct bench_results *f)
{
    const char *protocol = b->http2 ? "HTTP/2" : "HTTP/1.1";
    double pods = (double)b->pods, entries = (double)f->log.entries, events = (double)f->log.events,
           masters_mb = f->at_rest.first_mb + f->at_rest.other_mb;
    if (b->json) {
        const struct failure_results *lost = &f->failures;
        bench_print(RECORD(
            FIELD_TEXT("bench", "schedule"), FIELD_TEXT("workload", b->workload),
            FIELD_UINT("nodes", b->nodes), FIELD_UINT("pods", b->pods),
            FIELD_ROUNDED("created_per_s", f->created_per_s),
            FIELD_ROUNDED("bound_per_s", f->bound_per_s), FIELD_DECIMAL("bound_s", f->bound_s, 3),
            FIELD_DECIMAL("p50_ms", f->waited.p50_ms, 1),
            FIELD_DECIMAL("p99_ms", f->waited.p99_ms, 1),
            FIELD_DECIMAL("max_ms", f->waited.max_ms, 1), FIELD_UINT("failed", f->failed),
            FIELD_IF(failures_expected(&b->failures),
                     FIELD_GROUP(FIELD_UINT("nodes_lost", lost->nodes),
                                 FIELD_UINT("pods_on_them", lost->displaced),
                                 FIELD_UINT("pods_failed", lost->failed),
                                 FIELD_UINT("placed_again", lost->placed),
                                 FIELD_DECIMAL("again_p50_ms", lost->after.p50_ms, 1),
                                 FIELD_DECIMAL("again_p99_ms", lost->after.p99_ms, 1),
                                 FIELD_DECIMAL("again_max_ms", lost->after.max_ms, 1))),
            POD_COST_FIELDS(f->cost), FIELD_TEXT("protocol", protocol),
            FIELD_IF(f->log.entries,
                     FIELD_GROUP(FIELD_DECIMAL("entries_per_pod", entries / pods, 5),
                                 FIELD_DECIMAL("events_per_pod", events / pods, 2),
                                 FIELD_DECIMAL("pods_per_entry", pods / entries, 2))),
            FIELD_IF(b->memory, FIELD_DECIMAL("masters_rss_mb", masters_mb, 1))));
        return;
    }
    printf("%-28s %s, ", "workload", b->workload);
    if (b->nodes) printf("%llu nodes, ", b->nodes);
    printf("%llu pods\n", b->pods);
    printf("%-28s %.0f/s\n", "created", f->created_per_s);
    printf("%-28s %.0f/s (all after %.2f s)\n", "bound", f->bound_per_s, f->bound_s);
    printf("%-28s p50 %.1f ms, p99 %.1f ms, max %.1f ms\n", "created to bound", f->waited.p50_ms,
           f->waited.p99_ms, f->waited.max_ms);
    printf("%-28s %llu\n", "failed requests", (unsigned long long)f->failed);
    if (failures_expected(&b->failures)) show_failures(&f->failures);
    pod_cost_show(&f->cost);
    printf("%-28s %s\n", "protocol", protocol);
    if (f->log.entries)
        printf("%-28s %.3g entries a pod, %.2f events a pod, %.1f pods an entry\n", "log",
               entries / pods, events / pods, pods / entries);
    if (b->memory)
        printf("%-28s %.1f MB together, %d s after the last change (leader %.1f MB)\n",
               "masters, resident", masters_mb, BENCH_REST_S, f->at_rest.first_mb);
}

static int bench_schedule(const struct bench_request *b)
{
    struct bench_results results = {0};
    int rc = bench_on_cluster(b, bench_load, &results);
    if (!rc) show_schedule(b, &results);
    return rc;
}

static int bench_updating(const struct bench_request *b)
{
    struct rollout_results f = {0};
    int rc = bench_on_cluster(b, bench_rollout, &f);
    if (rc) return rc;
    bench_rollout_show(b, &f);
    return 0;
}

static int bench_listing(const struct bench_request *b)
{
    struct list_results f = {0};
    int rc = bench_on_cluster(b, bench_list, &f);
    if (rc) return rc;
    bench_list_show(b, &f);
    return 0;
}

static int bench_watching(const struct bench_request *b)
{
    struct watch_results f = {0};
    int rc = bench_on_cluster(b, bench_watch, &f);
    if (rc) return rc;
    bench_watch_show(b, &f);
    return 0;
}

#define PLACE_RESULTS(b, ...)                                                                      \
    RECORD(FIELD_TEXT("bench", "place"), FIELD_UINT("nodes", (b)->nodes),                          \
           FIELD_UINT("pods", (b)->pods), __VA_ARGS__)

static int bench_preemption(const struct bench_request *b)
{
    double per_s = bench_preempt(b->nodes, b->pods);
    if (b->json)
        bench_print(PLACE_RESULTS(b, FIELD_ROUNDED("preemptions_per_s", per_s)));
    else
        printf("preemption alone, %llu full nodes, %llu pods: %.0f/s\n", b->nodes, b->pods, per_s);
    return 0;
}

static int bench_placing_by_rules(const struct bench_request *b)
{
    double per_s = bench_rules(b);
    if (b->json)
        bench_print(PLACE_RESULTS(b, FIELD_UINT("replicas", b->replicas),
                                  FIELD_ROUNDED("with_rules_per_s", per_s)));
    else
        printf("placement loop alone, %llu nodes, %llu pods with rules, %llu of each deployment: "
               "%.0f/s\n",
               b->nodes, b->pods, b->replicas, per_s);
    return 0;
}

static int bench_placement(const struct bench_request *b)
{
    if (b->full) return bench_preemption(b);
    if (b->anti_affinity || b->spread) return bench_placing_by_rules(b);
    struct place_results f;
    bench_place(b, &f);
    if (b->json) {
        bench_print(PLACE_RESULTS(b, FIELD_ROUNDED("one_shape_per_s", f.per_s),
                                  FIELD_ROUNDED("selector_per_s", f.selector_per_s),
                                  FIELD_ROUNDED("eight_shapes_per_s", f.shapes_per_s)));
        return 0;
    }
    printf("placement loop alone, %llu nodes, %llu pods\n", b->nodes, b->pods);
    printf("%-28s %.0f/s\n", "pods of one template", f.per_s);
    printf("%-28s %.0f/s\n", "with a node selector", f.selector_per_s);
    printf("%-28s %.0f/s\n", "eight templates in turn", f.shapes_per_s);
    return 0;
}

static const char *output, *against, *fail_pods, *lose_nodes, *report;
static unsigned long long rounds = 3, seed = 1;

static int check_failures(struct bench_request *b, const char *name, struct error *err)
{
    int rc = failures_parse(fail_pods, lose_nodes, seed, &b->failures, err);
    if (rc || (!fail_pods && !lose_nodes)) return rc;
    if (strcmp(name, "schedule") != 0 || bench_is_external(b) || b->dir)
        return error_set(
            err, E_INVALID,
            "--fail-pods and --lose-nodes are for 'bench schedule', on clusters that it "
            "starts");
    if (fail_pods && strcmp(b->workload, "api") != 0)
        return error_set(err, E_INVALID,
                         "--fail-pods needs --workload api: a workload makes its pods all alike");
    if (b->failures.nodes >= b->nodes)
        return error_set(err, E_INVALID,
                         "--lose-nodes %s: there are only %llu nodes, and one has to "
                         "stay",
                         lose_nodes, b->nodes);
    return 0;
}

/* Derives the number of nodes from --node-shape, and rejects incompatible options. */
static int check_request(struct bench_request *b, const char *name, struct error *err)
{
    bool foreign = bench_is_external(b), updates = strcmp(name, "rollout") == 0;
    bool one = updates || strcmp(b->workload, "api") != 0;
    int rc = 0;
    if (b->shapes.count || foreign) b->nodes = 0;
    for (size_t i = 0; !rc && i < b->shapes.count; i++) {
        struct node_shape s = {0};
        rc = node_shape_parse(b->shapes.items[i], &s, err);
        b->nodes += s.count;
        node_shape_free(&s);
    }
    struct pod_templates templates = {0};
    if (!rc) rc = pod_templates_read(&b->templates, &templates, err);
    pod_templates_free(&templates);
    if (rc) return rc;
    if ((b->nodes | b->pods | b->connections | b->watchers | b->events | b->replicas) > UINT32_MAX)
        return error_set(err, E_INVALID, "numbers can be at most 4294967295");
    if (foreign && !updates && strcmp(name, "schedule") != 0)
        return error_set(err, E_INVALID,
                         "only 'bench schedule' and 'bench rollout' can measure another cluster");
    if ((foreign || b->dir) &&
        (b->shapes.count || b->program || passed_options_get(&b->passed, "scoring-strategy")))
        return error_set(err, E_INVALID,
                         "--node-shape, --program and --scoring-strategy are for clusters that the "
                         "benchmark starts");
    if (updates && (b->templates.count > 2 || strcmp(b->workload, "api") != 0 || b->rate))
        return error_set(err, E_INVALID,
                         "'bench rollout' always makes one Deployment, without --workload and "
                         "--rate; of two --template the second is the new one");
    if (one && !updates && (b->rate || b->templates.count > 1))
        return error_set(err, E_INVALID,
                         "--rate and several --template need --workload api: a workload makes its "
                         "pods itself, all alike");
    if ((b->http2 || b->memory) && strcmp(name, "schedule") != 0)
        return error_set(err, E_INVALID, "--http2 and --memory are for 'bench schedule'");
    if (report && (!strcmp(name, "list") || !strcmp(name, "watch") || !strcmp(name, "place")))
        return error_set(err, E_INVALID,
                         "--report plots how a cluster schedules pods, which 'bench %s' does not "
                         "measure; use --output json to save its results",
                         name);
    if (b->memory && foreign && !b->processes)
        return error_set(err, E_INVALID,
                         "--memory needs --processes for the cluster of a kubeconfig: the programs "
                         "whose memory counts");
    return check_failures(b, name, err);
}

/* The benchmark parameters from the command line, initialized with their defaults. */
static struct bench_request asked = {.workload = "api",
                                     .nodes = 1000,
                                     .pods = 5000,
                                     .connections = 64,
                                     .sim_delay = 1000,
                                     .replicas = 100,
                                     .watchers = 5000,
                                     .events = 200};

static struct option_rows passed_rows;
static const struct option_row rows[] = {
    {.name = "nodes",
     OPTION_IN(asked.nodes),
     .help = "N  number of simulated nodes (default: 1000)"},
    {.name = "pods", OPTION_IN(asked.pods), .help = "N  number of pods (default: 5000)"},
    {.name = "workload",
     OPTION_IN(asked.workload),
     .help = "NAME  how to create the pods: api (one request per pod), or replicaset or deployment "
             "(one request for all) (default: api)"},
    {.name = "connections",
     OPTION_IN(asked.connections),
     .help =
         "N  number of writing connections, or of concurrent requests with --http2 (default: 64)"},
    {.name = "http2",
     OPTION_IN(asked.http2),
     .help = "for bench schedule: send all requests and the watch over one HTTP/2 connection "
             "instead of HTTP/1.1"},
    {.name = "memory",
     OPTION_IN(asked.memory),
     .help = "for bench schedule: wait 10 s after the last pod change, then print the resident "
             "memory of all masters"},
    {.name = "watchers",
     OPTION_IN(asked.watchers),
     .help = "N  number of watches, for bench watch (default: 5000)"},
    {.name = "events",
     OPTION_IN(asked.events),
     .help = "N  number of writes, for bench watch (default: 200)"},
    {.name = "sim-delay-ms",
     OPTION_IN(asked.sim_delay),
     .help = "MS  startup time of simulated pods (default: 1000)"},
    {.name = "api-port",
     OPTION_IN(asked.port),
     .help = "PORT  API port of the first master (default: a free port, starting at 20000)"},
    {.name = "dir",
     OPTION_IN(asked.dir),
     .help = "DIR  measure this running cluster, after deleting the pods of any previous run"},
    {.name = "kubeconfig",
     OPTION_IN(asked.access.kubeconfig),
     .help = "FILE  measure the cluster in this kubeconfig, which can be any Kubernetes cluster"},
    {.name = "context", OPTION_IN(asked.access.context), .help = "NAME  kubeconfig context to use"},
    {.name = "processes",
     OPTION_IN(asked.processes),
     .help = "NAMES  that cluster's control plane processes, if they run on this machine, for "
             "measuring their CPU time and memory"},
    {.name = "program",
     OPTION_IN(asked.program),
     .help = "PATH  logship binary to start the cluster with"},
    {.name = "", .type = OPTION_ROWS, .value = &passed_rows, .help = ""},
    {.name = "against",
     OPTION_IN(against),
     .help = "FILE  compare with another logship binary, or with the cluster in a kubeconfig"},
    {.name = "rounds",
     OPTION_IN(rounds),
     .help = "N  number of runs on each side, with --against (default: 3)"},
    {.name = "node-shape",
     OPTION_IN(asked.shapes),
     .help = "COUNT:cpu=64,memory=256Gi,pods=250,LABEL=VALUE  simulate COUNT nodes with these "
             "resources and labels, instead of --nodes; may be repeated"},
    {.name = "template",
     OPTION_IN(asked.templates),
     .help = "FILE  use the pod specs in this manifest in rotation; the pods also get the labels "
             "app=bench and template=NUMBER"},
    {.name = "rate",
     OPTION_IN(asked.rate),
     .help = "N  create N pods per second (default: as fast as possible)"},
    {.name = "fail-pods",
     OPTION_IN(fail_pods),
     .help = "SHARE  share of pods, such as 2.5%, that fail within two seconds of starting and are "
             "replaced, or restarted if a template's restartPolicy says so"},
    {.name = "lose-nodes",
     OPTION_IN(lose_nodes),
     .help = "COUNT:rate=2,ms=5000  make COUNT nodes fail, here two per second for 5 s each "
             "(default: 1 per second, 10 s); their pods are rescheduled"},
    {.name = "seed",
     OPTION_IN(seed),
     .help = "N  random seed for choosing the pods and nodes that fail (default: 1)"},
    {.name = "full",
     OPTION_IN(asked.full),
     .help = "for bench place: fill all nodes with lower-priority pods, which must be preempted"},
    {.name = "anti-affinity",
     OPTION_IN(asked.anti_affinity),
     .help = "for bench place: keep the pods of each Deployment on different nodes"},
    {.name = "spread",
     OPTION_IN(asked.spread),
     .help = "for bench place: spread each Deployment evenly across zones and nodes"},
    {.name = "preferred",
     OPTION_IN(asked.preferred),
     .help = "make --anti-affinity and --spread preferences, so that pods that cannot satisfy them "
             "are still scheduled"},
    {.name = "replicas",
     OPTION_IN(asked.replicas),
     .help = "N  pods per Deployment, with --anti-affinity or --spread (default: 100)"},
    {.name = "report",
     OPTION_IN(report),
     .help = "FILE  also write an HTML report with plots of throughput and latency"},
    {.name = "output", OPTION_IN(output), .help = "json  print the results as JSON"},
    {.name = "o", OPTION_IN(output), .help = "json  same as --output"},
};

static int run_benchmark(const struct bench_request *b, const char *name)
{
    bool known = strcmp(b->workload, "api") == 0 || strcmp(b->workload, "replicaset") == 0 ||
                 strcmp(b->workload, "deployment") == 0;
    if (strcmp(name, "place") == 0 && b->replicas) return bench_placement(b);
    if (strcmp(name, "schedule") == 0 && known && b->pods && b->connections)
        return bench_schedule(b);
    if (strcmp(name, "rollout") == 0 && b->pods) return bench_updating(b);
    if (strcmp(name, "list") == 0 && b->pods) return bench_listing(b);
    if (strcmp(name, "watch") == 0 && b->watchers && b->events && b->connections)
        return bench_watching(b);
    fputs("logship bench: name a benchmark: schedule, rollout, list, watch or place; --workload is "
          "api, "
          "replicaset or deployment, and numbers are not 0\n"
          "Try 'logship bench --help'.\n",
          stderr);
    return 2;
}

static int cmd_bench(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "run") == 0) return cmd_bench_run(argc, argv);
    if (argc > 1 && strcmp(argv[1], "table") == 0) return cmd_bench_table(argc, argv);
    if (argc > 1 && strcmp(argv[1], "replay") == 0) return cmd_bench_replay(argc, argv);
    /* This copy keeps the original order, because parsing reorders argv. */
    char **given = mem_alloc(((size_t)argc + 1) * sizeof *argv);
    memcpy(given, argv, ((size_t)argc + 1) * sizeof *argv);
    passed_rows = *passed_options_rows(PASSED_BY_BENCH);
    int words = 0, rc = OPTIONS_PARSE("bench", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    const char *name = words == 1 ? argv[1] : "";
    if (!asked.port) asked.port = ports_find_free((unsigned)getpid());
    asked.json = output && strcmp(output, "json") == 0;
    struct error err = {0};
    asked.passed = passed_options_given();
    const char *strategy = option_text(options_find(master_rows, STR("scoring-strategy")));
    asked.strategy = str_is(str_of(strategy), "MostAllocated") ? MOST_ALLOCATED : LEAST_ALLOCATED;
    if (check_request(&asked, name, &err) ||
        bench_report_open(report, argc, given, &asked.report, &err)) {
        cli_fail("bench", &err);
        return 2;
    }
    bool places = strcmp(name, "place") == 0;
    const struct comparison sides = {given,  argc,       against,     rounds,
                                     places, asked.json, asked.report};
    rc = against && rounds && *name ? bench_compare(&sides) : run_benchmark(&asked, name);
    return bench_report_close(asked.report, &err) ? cli_fail("bench", &err) : rc;
}

const struct verb verb_bench = {
    .name = "bench", .summary = "Benchmark scheduling, lists and watches", .run = cmd_bench};
