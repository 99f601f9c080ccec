/* `logship bench schedule`, `rollout`, `list`, `watch` and `place`, which accept most of each other's options. */
#include "bench/builtin/builtin.h"
#include "bench/placement/placement.h"
#include "bench/servers/node_shape.h"
#include "cli/commands/bench_arguments.h"
#include "cli/commands/commands.h"

#define BENCH_ABOUT_CLUSTER                                                                        \
    "\n\nUnless --dir names a running cluster, the benchmark starts one in a temporary "           \
    "directory,\n"                                                                                 \
    "with three masters, simulated nodes, and every write synced to disk."
#define BENCH_ABOUT_KUBECONFIG                                                                     \
    "\nWith --kubeconfig, it measures any Kubernetes cluster. It first deletes the pods of an\n"   \
    "earlier run, which are those with the label app=bench in the namespace 'default'."
#define BENCH_ABOUT_EXCLUDED                                                                       \
    "\n\nUnlike 'bench schedule', it does not accept --kubeconfig, --context, --report, "          \
    "--memory,\n"                                                                                  \
    "--fail-pods or --lose-nodes."

const char about_bench[] =
    "Measure the performance of a cluster." BENCH_ABOUT_CLUSTER "\n"
    "With --against, it alternates between two builds or clusters for several rounds:\n\n"
    "  logship bench schedule --against /usr/bin/logship         # another build\n"
    "  logship bench schedule --against ~/.kube/config \\\n"
    "      --processes kube-apiserver,etcd,kube-scheduler        # another cluster";

static struct builtin_arguments {
    struct bench_arguments shared;
    struct bench_request request;
    struct placement_request place;
    struct option_list templates;
    const char *fail_pods, *lose_nodes;
    unsigned long long rounds, seed;
} bench_given = {
    .request = {.workload = "api",
                .nodes = {.count = 1000, .start_ms = 1000},
                .pods = 5000,
                .connections = 64,
                .watchers = 5000,
                .events = 200},
    .place = {.replicas = 100},
    .rounds = 3,
    .seed = 1,
};

static const struct option_row builtin_rows[] = {
    {.name = "nodes",
     OPTION_IN(bench_given.request.nodes.count),
     .help = "N  number of simulated nodes (default: 1000)"},
    {.name = "node-shape",
     OPTION_IN(bench_given.request.nodes.shapes),
     .help = "COUNT:cpu=64,memory=256Gi,pods=250,LABEL=VALUE  simulate COUNT nodes with these "
             "resources and labels, instead of --nodes; may be repeated"},
    {.name = "sim-delay-ms",
     OPTION_IN(bench_given.request.nodes.start_ms),
     .help = "MS  startup time of simulated pods (default: 1000)"},
    {.name = "pods",
     OPTION_IN(bench_given.request.pods),
     .help = "N  number of pods (default: 5000)"},
    {.name = "template",
     OPTION_IN(bench_given.templates),
     .help = "FILE  use the pod specs in this manifest in rotation; the pods also get the labels "
             "app=bench and template=NUMBER"},
    {.name = "workload",
     OPTION_IN(bench_given.request.workload),
     .help = "NAME  how to create the pods: api (one request per pod), or replicaset or deployment "
             "(one request for all) (default: api)"},
    {.name = "connections",
     OPTION_IN(bench_given.request.connections),
     .help =
         "N  number of writing connections, or of concurrent requests with --http2 (default: 64)"},
    {.name = "rate",
     OPTION_IN(bench_given.request.rate),
     .help = "N  create N pods per second (default: as fast as possible)"},
    {.name = "watchers",
     OPTION_IN(bench_given.request.watchers),
     .help = "N  number of watches, for bench watch (default: 5000)"},
    {.name = "events",
     OPTION_IN(bench_given.request.events),
     .help = "N  number of writes, for bench watch (default: 200)"},
    {.name = "full",
     OPTION_IN(bench_given.place.full),
     .help = "for bench place: fill all nodes with lower-priority pods, which must be preempted"},
    {.name = "anti-affinity",
     OPTION_IN(bench_given.place.anti_affinity),
     .help = "for bench place: keep the pods of each Deployment on different nodes"},
    {.name = "spread",
     OPTION_IN(bench_given.place.spread),
     .help = "for bench place: spread each Deployment evenly across zones and nodes"},
    {.name = "preferred",
     OPTION_IN(bench_given.place.preferred),
     .help = "make --anti-affinity and --spread preferences, so that pods that cannot satisfy them "
             "are still scheduled"},
    {.name = "replicas",
     OPTION_IN(bench_given.place.replicas),
     .help = "N  pods per Deployment, with --anti-affinity or --spread (default: 100)"},
    {.name = "rounds",
     OPTION_IN(bench_given.rounds),
     .help = "N  number of runs on each side, with --against (default: 3)"},
    {.name = "seed",
     OPTION_IN(bench_given.seed),
     .help = "N  random seed for choosing the pods and nodes that fail (default: 1)"},
};
static struct option_rows builtin_options = {builtin_rows, COUNT_OF(builtin_rows)};

static const struct option_row bench_schedule_rows[] = {
    {.name = "", .type = OPTION_ROWS, .value = &builtin_options},
    {.name = "fail-pods",
     OPTION_IN(bench_given.fail_pods),
     .help = "SHARE  share of pods, such as 2.5%, that fail within two seconds of starting and are "
             "replaced, or restarted if a template's restartPolicy says so"},
    {.name = "lose-nodes",
     OPTION_IN(bench_given.lose_nodes),
     .help = "COUNT:rate=2,ms=5000  make COUNT nodes fail, here two per second for 5 s each "
             "(default: 1 per second, 10 s); their pods are rescheduled"},
    {.name = "http2",
     OPTION_IN(bench_given.request.http2),
     .help = "for bench schedule: send all requests and the watch over one HTTP/2 connection "
             "instead of HTTP/1.1"},
    {.name = "memory",
     OPTION_IN(bench_given.request.memory),
     .help = "for bench schedule: wait 10 s after the last pod change, then print the resident "
             "memory of all masters"},
};
static const struct option_rows bench_schedule_options = {bench_schedule_rows,
                                                          COUNT_OF(bench_schedule_rows)};

/* `benchmark` is NULL for `bench place`. */
static int builtin_check_options(const struct builtin *benchmark, struct error *err)
{
    const struct builtin_arguments *a = &bench_given;
    const struct bench_request *b = &a->request;
    const struct cluster_choice *first = a->shared.sides, *other = first + 1;
    bool schedules = benchmark == &builtin_schedule, updates = benchmark == &builtin_rollout,
         watches = benchmark == &builtin_watch;
    bool by_api = !strcmp(b->workload, "api"), is_running = first->source != CLUSTER_NEW_LOGSHIP;
    bool other_is_running = a->rounds && other->source == CLUSTER_IN_KUBECONFIG;
    const struct bench_rule rules[] = {
        {(b->nodes.count | b->pods | b->connections | b->watchers | b->events | a->place.replicas |
          a->rounds) > UINT32_MAX,
         "numbers can be at most 4294967295"},
        {benchmark && !watches && !b->pods, "--pods must be at least 1"},
        {(schedules || watches) && !b->connections, "--connections must be at least 1"},
        {watches && (!b->watchers || !b->events), "--watchers and --events must be at least 1"},
        {!benchmark && !a->place.replicas, "--replicas must be at least 1"},
        {schedules && !by_api && strcmp(b->workload, "replicaset") != 0 &&
             strcmp(b->workload, "deployment") != 0,
         "--workload must be api, replicaset or deployment"},
        {other_is_running && !schedules && !updates,
         "--against must name a logship binary for this benchmark"},
        {a->rounds && benchmark == &builtin_list,
         "--against is not supported here; measure the other build with --program"},
        {is_running && (b->nodes.shapes.count || first->program ||
                        passed_options_get(&first->passed, "scoring-strategy")),
         "--node-shape, --program and --scoring-strategy apply only to clusters that the benchmark "
         "starts"},
        {updates && (!by_api || b->rate),
         "--workload and --rate do not apply, because a rollout always uses one Deployment"},
        {updates && a->templates.count > 2,
         "--template can be given at most twice: for the old pods and for the new ones"},
        {!by_api && (b->rate || a->templates.count > 1 || a->fail_pods),
         "--rate, --fail-pods and a second --template require --workload api"},
        {b->memory && ((first->source == CLUSTER_IN_KUBECONFIG && !first->processes) ||
                       (other_is_running && !other->processes)),
         "with a kubeconfig, --memory requires --processes to name the programs to measure"},
        {(a->fail_pods || a->lose_nodes) && (is_running || other_is_running),
         "--fail-pods and --lose-nodes apply only to clusters that the benchmark starts"},
        {(a->fail_pods || a->lose_nodes) && b->failures.nodes >= b->nodes.count,
         "at least one node must remain; lower --lose-nodes, or raise --nodes"},
    };
    return bench_check_rules(rules, COUNT_OF(rules), err);
}

static int builtin_parse(struct invocation *c, const char *about, const struct builtin *benchmark,
                         struct error *err)
{
    struct builtin_arguments *a = &bench_given;
    struct bench_request *b = &a->request;
    struct cluster_choice *sides = a->shared.sides;
    sides->nodes = &b->nodes;
    int rc = bench_arguments_parse(
        c, about, benchmark == &builtin_schedule ? bench_schedule_options : builtin_options,
        c->command->uses & USES_CLUSTER ? BENCH_USES_ALL : BENCH_USES_DIR, &a->shared);
    if (rc) return rc;
    b->json = c->output == OUTPUT_JSON;
    if (!a->shared.against) a->rounds = 0;
    /* With two kubeconfigs, --context and --processes apply to both. */
    if (sides->access.kubeconfig) {
        sides[1].access.context = sides->access.context;
        sides[1].processes = sides->processes;
    }
    if (b->nodes.shapes.count) b->nodes.count = 0;
    for (size_t i = 0; !rc && i < b->nodes.shapes.count; i++) {
        struct node_shape shape = {0};
        rc = node_shape_parse(b->nodes.shapes.items[i], &shape, err);
        b->nodes.count += shape.count;
        node_shape_free(&shape);
    }
    if (!rc) rc = pod_templates_read(&a->templates, &b->templates, err);
    if (!rc) rc = failures_parse(a->fail_pods, a->lose_nodes, a->seed, &b->failures, err);
    if (!rc) rc = builtin_check_options(benchmark, err);
    if (!rc) rc = bench_report_open(a->shared.report_path, a->shared.command_line, &b->report, err);
    return rc ? cli_usage(c, "%s", err->text) : 0;
}

static int builtin_command(struct invocation *c, const char *about, const struct builtin *benchmark,
                           struct error *err)
{
    struct builtin_arguments *a = &bench_given;
    int rc = builtin_parse(c, about, benchmark, err);
    if (rc) return rc;
    if (benchmark == &builtin_list) a->request.workload = "replicaset";
    rc = builtin_measure(benchmark, &a->request, a->shared.sides, a->rounds, err);
    pod_templates_free(&a->request.templates);
    return bench_finish(c, a->request.report, rc, err);
}

int cmd_bench_schedule(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Create pods, and wait until all are bound." BENCH_ABOUT_CLUSTER BENCH_ABOUT_KUBECONFIG;
    return builtin_command(c, about, &builtin_schedule, err);
}

int cmd_bench_rollout(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Measure a rolling update of a Deployment." BENCH_ABOUT_CLUSTER BENCH_ABOUT_KUBECONFIG
        "\n\nUnlike 'bench schedule', it does not accept --memory, --fail-pods or --lose-nodes.";
    return builtin_command(c, about, &builtin_rollout, err);
}

int cmd_bench_list(struct invocation *c, struct error *err)
{
    static const char about[] =
        "List all pods several times, as JSON and as a table." BENCH_ABOUT_CLUSTER
            BENCH_ABOUT_EXCLUDED;
    return builtin_command(c, about, &builtin_list, err);
}

int cmd_bench_watch(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Open many watches on one namespace, and write to it." BENCH_ABOUT_CLUSTER
            BENCH_ABOUT_EXCLUDED;
    return builtin_command(c, about, &builtin_watch, err);
}

int cmd_bench_place(struct invocation *c, struct error *err)
{
    struct builtin_arguments *a = &bench_given;
    int rc = builtin_parse(
        c,
        "Run only the scheduler, inside this process. The options that describe a cluster\n"
        "or its API requests have no effect." BENCH_ABOUT_EXCLUDED,
        NULL, err);
    if (rc) return rc;
    const char *strategy = passed_options_get(&a->shared.sides->passed, "scoring-strategy");
    a->place.strategy =
        str_is(str_of(strategy), "MostAllocated") ? MOST_ALLOCATED : LEAST_ALLOCATED;
    a->place.nodes = a->request.nodes.count;
    a->place.pods = a->request.pods;
    a->place.json = a->request.json;
    if (a->rounds) return placement_compare(&a->place, a->shared.sides[1].program, a->rounds, err);
    placement_measure(&a->place);
    return 0;
}
