/* `logship past get` and `logship past describe` run kubectl itself against an earlier state of the cluster. */
#include "base/mem.h"
#include "cli/command/lookup.h"
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "client/past/kubectl.h"

struct get_args {
    struct past_cli past;
    struct invocation *call;
    const char *output;
    struct arg_list kubectl;
    bool has_password;
};

/* Leaves this command's own options in the invocation, and moves all other arguments to those of kubectl. */
static void sort_words(const struct invocation *described, const char *text,
                       struct option_rows rows, void *ctx)
{
    (void)described, (void)text;
    struct get_args *w = ctx;
    struct invocation *c = w->call;
    int kept = 1;
    for (int i = 1; i < c->argc; i++) {
        char *word = c->argv[i];
        if (options_is_help(word) || options_are_complete(rows, 1, &word)) {
            c->argv[kept++] = word;
        } else if (i + 1 < c->argc && options_are_complete(rows, 2, c->argv + i)) {
            c->argv[kept++] = word;
            c->argv[kept++] = c->argv[++i];
        } else {
            w->has_password |= str_starts(str_of(word), "--password");
            arg_list_add(&w->kubectl, word, NULL);
        }
    }
    c->argc = kept;
}

static int get_work(void *ctx, struct error *err)
{
    struct get_args *w = ctx;
    if (w->output) arg_list_add(&w->kubectl, "--output", w->past.json ? "json" : w->output);
    return past_exec_kubectl(&w->past, &w->kubectl, err);
}

static int get_main(struct invocation *c, const char *name, struct error *err)
{
    struct get_args w = {.call = c};
    buf_auto struct buf rows = BUF_INIT;
    mem_auto char *text = mem_printf(
        "Run 'kubectl %s' against the cluster as it was at the given time or revision.\n"
        "Ages are relative to that time. All other options are passed to kubectl. These two\n"
        "commands are equivalent:\n\n"
        "    kubectl past %s pods -A --at 5m\n"
        "    kubectl --server https://192.0.2.1:6443/logship/at/5m %s pods -A",
        name, name, name);
    const struct option_row own[] = {
        {PAST_AT_OPTION(w.past), .required = true,
         .help = "TIME  point in time, such as 5m (ago), 00:05, 2026-12-20, or a revision"},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(w.past.ns),
         .help = "NS  namespace to use (default: the context's namespace)"},
        {.name = "output",
         .letter = 'o',
         OPTION_IN(w.output),
         .help = "FORMAT  any output format of kubectl"},
    };
    options_append((struct option_rows){own, COUNT_OF(own)}, &rows);
    past_append_clusters_options(&w.past, &rows);
    arg_list_add(&w.kubectl, "kubectl", name);
    if (!c->visitor) cli_visit(c->table, c->command, &(struct cli_visitor){sort_words, &w});
    int rc = cli_parse(c, text, options_of(&rows).items, options_of(&rows).count);
    if (!rc) rc = past_finish_options(c, &w.past);
    if (!rc && w.has_password && w.past.clusters)
        rc = cli_usage(
            c, "--clusters would send the password to every cluster: put it into the kubeconfig");
    /* Only a namespace that the user gave is passed on, because kubectl checks it against manifests. */
    if (w.past.ns) arg_list_add(&w.kubectl, "--namespace", w.past.ns);
    w.past.json = w.output && !strcmp(w.output, "json");
    w.past.yaml = w.output && !strcmp(w.output, "yaml");
    if (!rc) rc = clusters_print_sections(&w.past, get_work, &w, err);
    mem_free(w.kubectl.words.items);
    past_cli_close(&w.past);
    return rc;
}

int cmd_past_get(struct invocation *c, struct error *err)
{
    return get_main(c, "get", err);
}

int cmd_past_describe(struct invocation *c, struct error *err)
{
    return get_main(c, "describe", err);
}
