/* `logship clusterset` connects clusters so that they share Services. transfer/clusterset/membership.h does the work. */
#include "cli/commands/commands.h"

#include "transfer/clusterset/membership.h"

#include <stdio.h>

static const char about_clusterset[] =
    "Connect Logship clusters, so that a Service with a ServiceExport in one of them is reachable\n"
    "in all of them as SERVICE.NAMESPACE.svc.clusterset.local. A CLUSTER is a kubeconfig context\n"
    "or the path of a kubeconfig file. The clusters store no credential of yours.\n\n"
    "  logship clusterset join [ID=]CLUSTER...   connect each cluster with each other one; to add\n"
    "                                            a cluster, name it and all present members\n"
    "  logship clusterset status [CLUSTER...]    show the members that each cluster knows\n"
    "  logship clusterset leave ID [CLUSTER...]  remove the member ID from these clusters; name\n"
    "                                            all that still run, including the one that "
    "leaves\n\n"
    "An ID is a DNS label, and defaults to the name of the context. The clusters need different\n"
    "pod ranges, and your network must route each cluster's pod range to its nodes.\n\n"
    "    logship clusterset join east=east.conf west=west.conf";

struct clusterset_args {
    const char *kubeconfig;
    struct option_list addresses;
    unsigned wait_s;
    struct member_cluster clusters[CLUSTERSET_MEMBERS_MAX];
    struct str ids[CLUSTERSET_MEMBERS_MAX];
    size_t count;
};

/* Without words, it opens the current context. */
static int open_named_clusters(struct clusterset_args *a, char **words, int count, bool takes_ids,
                               struct error *err)
{
    int rc = 0;
    if (count > CLUSTERSET_MEMBERS_MAX)
        return error_set(err, E_TOOBIG, "a cluster set has at most %d members",
                         CLUSTERSET_MEMBERS_MAX);
    for (int i = 0; !rc && i < (count ? count : 1); i++) {
        const char *word = count ? words[i] : NULL;
        const char *equals = word && takes_ids ? strchr(word, '=') : NULL;
        if (equals) a->ids[i] = (struct str){word, (size_t)(equals - word)};
        rc = member_cluster_open(&a->clusters[a->count++], a->kubeconfig,
                                 equals ? equals + 1 : word, err);
    }
    return rc;
}

static int run_clusterset(struct clusterset_args *a, struct str verb, char **words, int count,
                          struct error *err)
{
    bool joins = str_is(verb, "join"), leaves = str_is(verb, "leave");
    int rc = open_named_clusters(a, words + leaves, count - leaves, joins, err);
    for (size_t i = 0; !rc && leaves && i < a->count; i++)
        rc = clusterset_leave(&a->clusters[i], words[0], err);
    if (!rc && joins) rc = clusterset_join(a->clusters, a->ids, a->count, &a->addresses, err);
    if (rc || leaves) return rc;
    return clusterset_print_status(a->clusters, a->count, joins ? a->wait_s * 1000 : 0, err);
}

static int cmd_clusterset(int argc, char **argv)
{
    struct clusterset_args a = {.wait_s = 20};
    struct error err = {0};
    int count = 0;
    const struct option_row rows[] = {
        {.name = "kubeconfig",
         OPTION_IN(a.kubeconfig),
         .help = "FILE  kubeconfig with the contexts (default: $KUBECONFIG, then ~/.kube/config)"},
        {.name = "address",
         OPTION_IN(a.addresses),
         .help = "ID=HOST:PORT  for join: where the others reach a cluster's API; may be repeated "
                 "(default: the kubeconfig's server and the masters' addresses)"},
        {.name = "wait-seconds",
         OPTION_IN(a.wait_s),
         .help = "N  for join: how long to wait until the clusters reach each other (default: 20)"},
    };
    int rc = OPTIONS_PARSE("clusterset", about_clusterset, rows, argc, argv, &count);
    if (rc) return rc > 0 ? 0 : 2;
    struct str verb = str_of(count ? argv[1] : "");
    bool has_operand = count > 1 && (str_is(verb, "join") || str_is(verb, "leave"));
    if (!(has_operand || str_is(verb, "status")) || (a.addresses.count && !str_is(verb, "join"))) {
        fputs("logship clusterset: say 'join CLUSTER...', 'status' or 'leave ID'\n"
              "Try 'logship clusterset --help'.\n",
              stderr);
        return 2;
    }
    rc = run_clusterset(&a, verb, argv + 2, count - 1, &err);
    for (size_t i = 0; i < a.count; i++) member_cluster_close(&a.clusters[i]);
    return rc ? cli_fail("clusterset", &err) : 0;
}

const struct verb verb_clusterset = {
    .name = "clusterset", .summary = "Share Services between clusters", .run = cmd_clusterset};
