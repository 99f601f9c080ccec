/* `logship init` makes this machine the first master of a new cluster. */
#include "cli/commands/commands.h"

#include "setup/machine/checks/machine_checks.h"
#include "setup/master/setting_args.h"
#include "setup/procedures/init.h"
#include "setup/settings/settings_start.h"

static const char about[] =
    "Create a cluster with this machine as its first master. The command generates the\n"
    "cluster's keys, starts a master and a node, writes an administrator kubeconfig, and prints\n"
    "the commands for joining other machines.\n\n"
    "  logship init --legacy-behavior disabled\n"
    "                               create one master; more can join at any time\n"
    "  logship init --legacy-behavior disabled --masters 3\n"
    "                               also print the join commands for two more masters\n\n"
    "The command first checks the machine, and fails if it already has data. If it is\n"
    "interrupted, run it again. 'logship reset' undoes it.\n\n"
    "  logship init --adopt         convert a manually configured cluster into a\n"
    "                               'logship init' cluster; run it on each master in turn\n"
    "  logship init --restore PATH  recover after losing most masters: make this machine the\n"
    "                               only master, using a backup or its own data directory,\n"
    "                               and the keys in " MACHINE_CONFIG_DIR "\n"
    "  logship init --restore s3://backups/prod --passphrase-file FILE [--at TIME]\n"
    "                               the same from scheduled backups, which contain the keys\n\n"
    "To try Logship with a whole cluster on one machine, use 'logship up' instead.";

int cmd_init(struct invocation *c, struct error *err)
{
    enum { MASTERS_MOST = 9 };
    static struct init_args w;
    const struct option_row rows[] = {
        {.name = "masters",
         OPTION_IN(w.masters),
         .help = "N  planned number of masters, for printing their join commands (default: 1)"},
        SETTINGS_FILE_OPTIONS(w.settings_path, w.yes),
        {.name = "cluster-cidr",
         OPTION_IN(w.pod_ranges),
         .help = setting_option(SETTING_CLUSTER_CIDR)->help},
        {.name = "service-cluster-ip-range",
         OPTION_IN(w.service_ranges),
         .help = setting_option(SETTING_SERVICE_CLUSTER_IP_RANGE)->help},
        {.name = "legacy-behavior",
         OPTION_IN(w.legacy_behavior),
         .help = "MODE  disabled: behave like Kubernetes 1.36, without token Secrets and removed "
                 "API versions; enabled (the default): keep them"},
        {.name = "api-address",
         OPTION_IN(w.floating),
         .help = "IP[:PORT]  floating address for the API, which one master holds at a time; see "
                 "'logship address --help'"},
        {.name = "load-balancer",
         OPTION_IN(w.balancer),
         .help = "HOST[:PORT]  address of a load balancer in front of the masters, instead of "
                 "--api-address"},
        MACHINE_OPTIONS(w.machine),
        {.name = "adopt",
         OPTION_IN(w.adopts),
         .help = "take over the manually configured master on this machine"},
        {.name = "restore",
         OPTION_IN(w.backup),
         .help = "PATH  restore from this backup, location of scheduled backups, or master data "
                 "directory"},
        BRANCH_OPTION(w.fetch),
        FETCH_OPTIONS(w.fetch),
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    const struct machine *m = &w.machine;
    w.machine.new_config = c->config;
    if (w.masters > MASTERS_MOST)
        return cli_usage(c, "a cluster has at most %d masters", MASTERS_MOST);
    if (!w.backup && fetch_args_are_given(&w.fetch))
        return cli_usage(c,
                         "--at, --backup, --passphrase-file and the --s3 options need --restore");
    if (!w.backup && w.fetch.branch) return cli_usage(c, "--branch needs --restore");
    if (w.floating && w.balancer)
        return cli_usage(c, "give either --api-address or --load-balancer");
    if (w.adopts && (w.settings_path || w.floating || w.balancer || m->advertised || w.backup ||
                     w.legacy_behavior || w.masters || w.pod_ranges || w.service_ranges ||
                     m->api_port || m->no_node || m->name || m->node_words.count || m->mtu ||
                     m->checks_only || m->ignored_checks.count))
        return cli_usage(
            c, "--adopt leaves the master as it is and does not set up a node, so it accepts only "
               "--address, --tls-san, --master-arg, --config-dir and --data-dir");
    if (w.settings_path) rc = init_read_settings(&w, err);
    if (!rc) rc = machine_checks_take_options(&w.machine, true, err);
    return rc ? cli_usage(c, "%s", err->text) : init_run(&w, err);
}
