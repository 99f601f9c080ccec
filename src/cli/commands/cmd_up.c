/* `logship up` and `down` start and stop a local cluster, whose masters and nodes are processes on this machine. */
#include "cli/commands/commands.h"

#include "setup/local/cluster_stop.h"
#include "setup/master/master_args.h"
#include "setup/procedures/up.h"
#include "setup/settings/settings_start.h"

static const char about_up[] =
    "Start a local cluster of real processes on this machine, listening on loopback addresses.\n"
    "All of its files are stored in DIR. If DIR already contains a cluster, start any of its\n"
    "processes that are not running.\n\n"
    "Master K uses three ports: PORT + K - 1 for the API, that port + 100 for the other\n"
    "masters, and that port + 200 for nodes. The ports of two clusters must not overlap.\n\n"
    "Nodes that run containers require root, and runc or crun. Simulated nodes (--runtime sim)\n"
    "require neither.";

static int up_check_args(const struct invocation *c, const struct up_args *w)
{
    const struct cluster_settings wanted = settings_new(&w->given);
    if (!up_passed_are_valid(w)) return EXIT_USAGE;
    if (wanted.nodes > UINT_MAX || wanted.sim_nodes > UINT_MAX)
        return cli_usage(c, "--nodes and --sim-nodes can be at most 4294967295");
    if (!wanted.masters || wanted.masters > CLUSTER_MASTERS_MAX)
        return cli_usage(c, "--masters must be 1 to %d", CLUSTER_MASTERS_MAX);
    if (wanted.api_port > 65000) return cli_usage(c, "--api-port must be at most 65000");
    if (strcmp(wanted.runtime, "oci") != 0 && strcmp(wanted.runtime, "sim") != 0)
        return cli_usage(c, "--runtime must be oci or sim");
    return 0;
}

int cmd_up(struct invocation *c, struct error *err)
{
    static struct up_args w = {.given = {SETTING_NOT_GIVEN, SETTING_NOT_GIVEN, SETTING_NOT_GIVEN,
                                         SETTING_NOT_GIVEN, NULL, NULL}};
    struct settings_given *given = &w.given;
    const struct option_row *range = options_find(master_rows, str_of("service-cluster-ip-range"));
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  cluster directory; created if it does not exist",
         .required = true},
        {.name = "masters",
         OPTION_IN(given->masters),
         .help =
             "N  number of masters in a new cluster (default: 3); see also 'logship master add'"},
        {.name = "nodes",
         OPTION_IN(given->nodes),
         .help = "N  number of nodes that run pods (default: 2); more can be added later"},
        {.name = "runtime",
         OPTION_IN(given->runtime),
         .help = "NAME  runtime of those nodes: oci (containers, the default) or sim (simulated)"},
        {.name = "sim-nodes",
         OPTION_IN(given->sim_nodes),
         .help = "N  number of additional simulated nodes (default: 0)"},
        {.name = "sim-delay-ms",
         OPTION_IN(w.sim_delay),
         .help = "MS  startup time of simulated pods (default: 0)"},
        {.name = "api-port",
         OPTION_IN(given->api_port),
         .help = "PORT  API port of the first master (default: 6443); PORT + 100 and PORT + 200 "
                 "are also used"},
        SETTINGS_FILE_OPTIONS(w.settings.path, w.settings.yes),
        {.name = "", .type = OPTION_ROWS, .value = passed_options_rows(PASSED_BY_UP), .help = ""},
        {.name = range->name,
         .type = range->type,
         .value = range->value,
         .help = "CIDR[,CIDR]  IP range for Services, as for 'logship master'. With an IPv6 range, "
                 "pods on new nodes also get IPv6 addresses. Saved for later starts"},
        {.name = "detach",
         OPTION_IN(w.detach),
         .help = "leave the cluster running and return when the nodes have joined, or after 30 s "
                 "(default: stay in the foreground and stop the cluster on Ctrl-C)"},
    };
    int rc = CLI_PARSE(c, about_up, rows);
    if (rc) return rc;
    w.passed = passed_options_given();
    given->service_range = option_text(range);
    if (up_check_args(c, &w)) return EXIT_USAGE;
    if (local_settings_read(&w.settings, w.dir, &w.passed, &given->service_range, err))
        return cli_usage(c, "%s", err->text);
    rc = up_run(&w, err);
    /* Missing nodes are a failure only if the user asked for nodes. Scripts that need only the API give no node
     * options. */
    bool asked = given->nodes != SETTING_NOT_GIVEN || given->runtime;
    return rc ? rc : w.nodes_missing && asked;
}

static const char about_down[] =
    "Stop all processes of a local cluster and remove the containers of its pods. The cluster's\n"
    "data stays in DIR, and 'logship up --dir DIR' starts it again.";

int cmd_down(struct invocation *c, struct error *err)
{
    const char *dir = NULL;
    bool leave = false;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  cluster directory", .required = true},
        {.name = "leave-containers",
         OPTION_IN(leave),
         .help = "keep the containers running; the next 'logship up' adopts them"},
    };
    struct cluster_dir d;
    int rc = CLI_PARSE(c, about_down, rows);
    if (!rc) rc = cluster_dir_open(&d, dir, NULL, err);
    if (!rc) cluster_stop(&d, leave);
    return rc;
}
