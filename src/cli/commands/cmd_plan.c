/* `logship plan` reports what a change would break, without making it. */
#include "cli/commands/commands.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "change/client/plan/cluster_source.h"
#include "cli/past/text/plan_sarif.h"
#include "cli/past/text/plan_text.h"
#include "setup/fork/stored_plan.h"

#include <libgen.h>
#include <stdio.h>

static const char about[] =
    "Show what a change would break, now or at the next restart or drain. The change is made in\n"
    "a copy of the cluster in memory. This works with any Kubernetes cluster, and only reads it.\n"
    "The exit status is 0 if no harm was found, 1 if there is harm, and 2 after an error.\n\n"
    "    logship plan -f manifests/\n"
    "    logship plan -k overlays/prod\n"
    "    logship plan --release shop --chart ./chart -n shop --values prod.yaml\n"
    "    logship plan --release shop --chart ./chart -n shop -- --reuse-values\n"
    "    logship plan --delete namespace/staging\n"
    "    logship plan --drain node-3";

static int plan_check_options(const struct invocation *c, const struct plan_inputs *in,
                              const char *from, bool prunes_all)
{
    const struct plan_request *r = &in->request;
    bool applies = in->files.count || in->kustomizations.count || in->chart;
    if (!(applies + in->deleted_files.count + in->deleted.count + in->drained.count +
          in->lost_nodes.count + in->lost_zones.count))
        return cli_usage(c, "give a change, with -f, -k, --chart, --delete, --delete-file, "
                            "--drain, --lose-node or --lose-zone");
    if (!applies && (r->release || r->prunes || r->selector || r->is_server_side))
        return cli_usage(c,
                         "--release, --prune, --selector and --server-side need -f, -k or --chart");
    if ((in->chart || r->helm.creates_namespace) && !r->release)
        return cli_usage(c, "--chart and --create-namespace need --release NAME");
    if (in->chart && (in->kustomizations.count || from))
        return cli_usage(c,
                         "--chart needs a live cluster, and cannot be combined with -k or --from; "
                         "give the output of 'helm template' to -f instead");

    if (!in->chart && in->helm_arguments.count)
        return cli_usage(c, "--values, --set, --version and the options after -- need --chart");
    if (r->release && (r->prunes || r->selector || r->field_manager))
        return cli_usage(c, "--release works as Helm does, so it cannot be combined with --prune, "
                            "--selector or --field-manager");
    if (r->prunes ? prunes_all == (r->selector != NULL) : prunes_all || r->prune_allowlist)
        return cli_usage(c, "--prune needs either --selector or --all, and --all and "
                            "--prune-allowlist need --prune");
    return r->forces && !r->is_server_side && !r->release
               ? cli_usage(c, "--force-conflicts needs --server-side")
               : 0;
}

static int plan_for_cluster(struct invocation *c, struct plan_inputs in, struct buf *report,
                            struct error *err)
{
    struct cluster_source cluster = {0};
    int rc = cli_connect(c, err);
    if (rc) return rc;
    mem_use_huge_pages();
    session_show_progress(c->session, "Reading the cluster");
    rc = cluster_source_open(&cluster, c->session, err);
    cluster.shows_progress = true;
    if (!in.request.ns) in.request.ns = session_namespace(c->session);
    in.session = c->session;
    if (!rc) rc = plan_inputs_run(&in, &cluster.source, report, err);
    cluster_source_close(&cluster);
    return rc;
}

/* The paths in SARIF are relative to the root of the Git repository, wherever in it the command runs. */
static void plan_print_sarif(struct mp report)
{
    buf_auto struct buf json = BUF_INIT;
    mem_auto char *here = realpath(".", NULL), *above = mem_strdup(here ? here : "/");
    const char *root = NULL;
    for (char *directory = above; !root && strcmp(directory, "/") != 0;) {
        mem_auto char *git = mem_printf("%s/.git", directory);
        if (files_exists(git))
            root = directory;
        else
            directory = dirname(directory);
    }
    plan_put_sarif(report, here ? here : "/", root ? root : here ? here : "/", &json);
    fputs(json.data, stdout);
}

/* With a chart, -f gives values, as it does for Helm. */
struct chart_options {
    struct option_list values, sets;
    const char *version;
    char *const *passed; /* The words after "--", as a NULL-terminated array. */
};

static void plan_list_helm_arguments(const struct chart_options *o, struct plan_inputs *in)
{
    struct arg_list words = {0};
    for (size_t i = 0; in->chart && i < in->files.count; i++)
        arg_list_add(&words, "--values", in->files.items[i]);
    for (size_t i = 0; i < o->values.count; i++)
        arg_list_add(&words, "--values", o->values.items[i]);
    for (size_t i = 0; i < o->sets.count; i++) arg_list_add(&words, "--set", o->sets.items[i]);
    if (o->version) arg_list_add(&words, "--version", o->version);
    if (in->chart && in->request.is_server_side) arg_list_add(&words, "--server-side=true", NULL);
    for (char *const *word = o->passed; *word; word++) arg_list_add(&words, *word, NULL);
    if (in->chart) in->files.count = 0;
    in->helm_arguments = words.words;
}

static int plan_and_print(struct invocation *c, const struct plan_inputs *in, const char *from,
                          bool is_strict, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT;
    PROGRESS_LINE(step, "Planning");
    int rc =
        from ? stored_plan_run(from, *in, &packed, err) : plan_for_cluster(c, *in, &packed, err);
    progress_line_end(&step);
    if (rc) return rc;
    struct mp report = mp_read_buf(&packed);
    if (!cli_print_document(c, report)) {
        plan_put_report(report, c->output == OUTPUT_MARKDOWN, &text);
        /* The log of a pipeline should say why it failed, too. */
        fputs(text.data, c->output == OUTPUT_SARIF ? stderr : stdout);
        if (c->output == OUTPUT_SARIF) plan_print_sarif(report);
    }
    return mp_i64(mp_get(report, "harm"), 0) ||
           (is_strict && mp_i64(mp_get(report, "warnings"), 0));
}

int cmd_plan(struct invocation *c, struct error *err)
{
    struct plan_inputs in = {.request.exits = true, .finds_accepted = true};
    struct chart_options chart = {0};
    struct option_list allowlist = {0};
    struct option_duration timeout = {.ms = PLAN_TIMEOUT_MS};
    const char *from = NULL;
    bool prunes_all = false, is_strict = false;
    // clang-format off
    const struct option_row rows[] = {
        {.name = "filename", .letter = 'f', OPTION_IN(in.files),
         .help = "FILE  manifests to apply: a file, a directory or -; may be repeated"},
        {.name = "kustomize", .letter = 'k', OPTION_IN(in.kustomizations),
         .help = "DIR  apply this kustomization, which your kubectl builds"},
        {.name = "recursive", .letter = 'R', OPTION_IN(in.is_recursive), .help = "read directories recursively"},
        {.name = "namespace", .letter = 'n', OPTION_IN(in.request.ns),
         .help = "NS  namespace to use (default: the context's namespace)"},
        {.name = "release", OPTION_IN(in.request.release),
         .help = "NAME  install or upgrade this Helm release, with --chart or the manifests"},
        {.name = "chart", OPTION_IN(in.chart),
         .help = "CHART  render this chart with your helm, which also gets the options after --"},
        {.name = "values", OPTION_IN(chart.values), .help = "FILE  values for the chart; may be repeated"},
        {.name = "set", OPTION_IN(chart.sets), .help = "KEY=VALUE  a value for the chart; may be repeated"},
        {.name = "version", OPTION_IN(chart.version), .help = "VERSION  the chart's version in its repository"},
        {.name = "create-namespace", OPTION_IN(in.request.helm.creates_namespace),
         .help = "create the release's namespace if it is missing"},
        {.name = "prune", OPTION_IN(in.request.prunes), .help = "delete applied objects that the manifests lack"},
        {.name = "selector", .letter = 'l', OPTION_IN(in.request.selector),
         .help = "LABELS  apply and prune only objects with these labels"},
        {.name = "all", OPTION_IN(prunes_all), .help = "prune regardless of labels"},
        {.name = "prune-allowlist", OPTION_IN(allowlist),
         .help = "GVK  prune only this kind, such as apps/v1/Deployment; may be repeated"},
        {.name = "server-side", OPTION_IN(in.request.is_server_side), .help = "use server-side apply"},
        {.name = "force-conflicts", OPTION_IN(in.request.forces), .help = "take over the fields of other managers"},
        {.name = "field-manager", OPTION_IN(in.request.field_manager), .help = "NAME  apply as this field manager"},
        {.name = "delete", OPTION_IN(in.deleted), .help = "TYPE/NAME  delete this object; may be repeated"},
        {.name = "delete-file", OPTION_IN(in.deleted_files),
         .help = "FILE  delete the objects of these manifests; may be repeated"},
        {.name = "drain", OPTION_IN(in.drained), .help = "NODE  drain this node; may be repeated"},
        {.name = "lose-node", OPTION_IN(in.lost_nodes), .help = "NODE  let this node fail; may be repeated"},
        {.name = "lose-zone", OPTION_IN(in.lost_zones), .help = "ZONE  let the zone's nodes fail; may be repeated"},
        {.name = "from", OPTION_IN(from),
         .help = "PATH  plan for a capsule, recording or data directory instead of a cluster"},
        {.name = "accepted", OPTION_IN(in.accepted_files),
         .help = "FILE  accepted findings (default: " ACCEPTED_FILE " beside the inputs)"},
        {.name = "strict", OPTION_IN(is_strict), .help = "exit with 1 for warnings too"},
        {.name = "timeout", OPTION_IN(timeout), .help = "DURATION  give up after this time (default: 5m)"},
    };
    // clang-format on
    int own = 1;
    while (own < c->argc && strcmp(c->argv[own], "--") != 0) own++;
    chart.passed = c->argv + own + (own < c->argc);
    c->argc = own;
    int rc = CLI_PARSE(c, about, rows);
    in.request.prune_allowlist = allowlist.items;
    in.request.end_ms = timeout.ms ? clock_now_ms() + (uint64_t)timeout.ms : UINT64_MAX;
    in.is_namespace_given = in.request.ns;
    if (!rc) plan_list_helm_arguments(&chart, &in);
    if (!rc) rc = plan_check_options(c, &in, from, prunes_all);
    if (!rc) rc = plan_and_print(c, &in, from, is_strict, err);
    const struct option_list lists[] = {in.files,          in.deleted_files,  in.deleted,
                                        in.drained,        in.lost_nodes,     in.lost_zones,
                                        allowlist,         in.kustomizations, in.accepted_files,
                                        in.helm_arguments, chart.values,      chart.sets};
    for (size_t i = 0; i < COUNT_OF(lists); i++) mem_free(lists[i].items);
    return rc;
}
