/* `logship clusterset` connects clusters so that they share Services. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "setup/clusterset/membership.h"
#include "terminal/grid.h"

#define ABOUT_CLUSTER "A CLUSTER is a kubeconfig context or the path of a kubeconfig file."

struct clusterset_args {
    struct option_list addresses;
    struct option_duration timeout;
    struct member_cluster clusters[CLUSTERSET_MEMBERS_MAX];
    struct str ids[CLUSTERSET_MEMBERS_MAX];
    size_t count;
};

static void clusterset_args_free(struct clusterset_args *a)
{
    for (size_t i = 0; i < a->count; i++) member_cluster_close(&a->clusters[i]);
    mem_free(a->addresses.items);
}
#define clusterset_args_auto __attribute__((cleanup(clusterset_args_free)))

/* Opens the clusters that the operands from `first` on name, or else the current context. */
static int open_named_clusters(struct invocation *c, struct clusterset_args *a, int first,
                               bool takes_ids, struct error *err)
{
    int rc = 0, count = c->operand_count - first;
    if (count > CLUSTERSET_MEMBERS_MAX)
        return error_set(err, E_TOOBIG, "a cluster set has at most %d members",
                         CLUSTERSET_MEMBERS_MAX);
    if (count && (c->access.context || c->access.cluster || c->access.server))
        return cli_usage(c, "--context, --cluster and --server cannot be used with a CLUSTER");
    for (int i = 0; !rc && i < (count ? count : 1); i++) {
        const char *word = count ? c->operands[first + i] : NULL;
        const char *equals = word && takes_ids ? strchr(word, '=') : NULL;
        if (equals) a->ids[i] = (struct str){word, (size_t)(equals - word)};
        rc = member_cluster_open(&a->clusters[a->count++], &c->access, equals ? equals + 1 : word,
                                 err);
    }
    return rc;
}

static int print_set_members(struct invocation *c, struct clusterset_args *a, struct error *err)
{
    static const char *const titles[] = {"CLUSTER", "MEMBER", "POD RANGE", "STATE", "MESSAGE"};
    static const char *const fields[] = {"cluster", "member", "podRange", "state", "message"};
    record_list_auto struct record_list members = {0};
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT;
    struct grid grid = {0};
    bool are_ready = true;
    int rc = clusterset_list_members(a->clusters, a->count, a->timeout.ms, &members, err);
    if (rc) return rc;
    record_write(&packed, RECORD(FIELD_LIST("items", &members)));
    grid_titles(&grid, titles, COUNT_OF(titles));
    mp_each(it, mp_get(mp_read_buf(&packed), "items")) {
        for (size_t i = 0; i < COUNT_OF(fields); i++)
            grid_cell(&grid, GRID_PLAIN, mp_str(mp_get(it.value, fields[i])));
        grid_end_row(&grid);
        are_ready &= mp_bool(mp_get(it.value, "ready"), false);
    }
    grid_write(&grid, false, &text);
    grid_free(&grid);
    if (!cli_print_document(c, mp_read_buf(&packed))) fputs(text.data, stdout);
    fflush(stdout);
    if (are_ready) return 0;
    return error_set(err, E_BUSY,
                     "not all members are ready, and the masters keep trying. If a member's API "
                     "has another address, run 'logship clusterset join' with --address");
}

int cmd_clusterset_join(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Connect Logship clusters, so that a Service with a ServiceExport in one of them is "
        "reachable\n"
        "in all of them as SERVICE.NAMESPACE.svc.clusterset.local. To add a cluster, name it and "
        "all\n"
        "present members. The clusters do not store your credentials.\n\n" ABOUT_CLUSTER "\n"
        "An ID is a DNS label, and defaults to the name of the context. The clusters need "
        "different\n"
        "pod ranges, and your network must route each cluster's pod range to its nodes.\n\n"
        "    logship clusterset join east=east.conf west=west.conf";
    clusterset_args_auto struct clusterset_args a = {.timeout.ms = 20000};
    const struct option_row rows[] = {
        {.name = "address",
         OPTION_IN(a.addresses),
         .help = "ID=HOST:PORT  where the others reach a cluster's API; may be repeated "
                 "(default: the kubeconfig's server and the masters' addresses)"},
        {.name = "timeout",
         .aliases = "wait-seconds",
         OPTION_IN(a.timeout),
         .help = "DURATION  how long to wait until the clusters reach each other (default: 20s)"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (!rc) rc = open_named_clusters(c, &a, 0, true, err);
    if (!rc) rc = clusterset_join(a.clusters, a.ids, a.count, &a.addresses, err);
    return rc ? rc : print_set_members(c, &a, err);
}

int cmd_clusterset_status(struct invocation *c, struct error *err)
{
    clusterset_args_auto struct clusterset_args a = {0};
    const struct option_row rows[] = {
        {.name = "timeout",
         .aliases = "wait-seconds",
         OPTION_IN(a.timeout),
         .help = "DURATION  how long to wait until all members are ready (default: 0)"},
    };
    int rc = CLI_PARSE(c, "Show the members that each cluster knows.\n" ABOUT_CLUSTER, rows);
    if (!rc) rc = open_named_clusters(c, &a, 0, false, err);
    return rc ? rc : print_set_members(c, &a, err);
}

int cmd_clusterset_leave(struct invocation *c, struct error *err)
{
    static const char about[] = "Remove the member ID from these clusters. Name all clusters that "
                                "still run, including the\n"
                                "one that leaves. " ABOUT_CLUSTER;
    clusterset_args_auto struct clusterset_args a = {0};
    const struct option_row rows[] = {
        {.name = "timeout",
         .aliases = "wait-seconds",
         OPTION_IN(a.timeout),
         .help = "DURATION  accepted for compatibility; this command does not wait"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (!rc) rc = open_named_clusters(c, &a, 1, false, err);
    for (size_t i = 0; !rc && i < a.count; i++)
        rc = clusterset_leave(&a.clusters[i], c->operands[0], err);
    return rc;
}
