/* `logship fork replay` shows how different rules would have affected the requests in a cluster's history. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "cli/fork/report.h"
#include "setup/fork/rule_trial.h"

static const char about[] =
    "Replay the changes that the cluster accepted during a period against different rules, and\n"
    "list what would have been rejected, modified or scheduled elsewhere. Requests that were\n"
    "rejected at the time are not replayed. The command starts no sandbox, calls no webhooks,\n"
    "and does not modify the original cluster.\n\n"
    "  logship fork replay --since 7d -f quota.yaml\n"
    "  logship fork replay --since 7d -n shop -f policy.yaml -f binding.yaml\n"
    "  logship fork replay --since 24h --scoring-strategy MostAllocated\n\n"
    "The manifests apply to the whole period. They can contain ResourceQuotas, LimitRanges,\n"
    "PriorityClasses, RuntimeClasses, and admission policies with their bindings and\n"
    "parameters. A Namespace or Node is merged into the real object, so that you can test Pod\n"
    "Security labels, taints or allocatable resources.\n\n"
    "'logship fork --replay 7d' is short for 'logship fork replay --since 7d'.";

struct trial_output {
    bool is_json;
    unsigned long long limit;
};

static void show_trial(void *ctx, const struct trial_report *report)
{
    const struct trial_output *o = ctx;
    buf_auto struct buf text = BUF_INIT;
    if (o->is_json)
        trial_report_json(report, &text);
    else
        trial_report_text(report, o->limit, &text);
    printable_escape(&text, 0, o->is_json ? PRINTABLE_JSON : PRINTABLE_LINES);
    fputs(text.data, stdout);
}

int cmd_fork_replay(struct invocation *c, struct error *err)
{
    struct trial_output output = {.limit = 200};
    struct rule_trial a = {
        .wanted = {.access = &c->access, .secret_names = true}, .show = show_trial, .ctx = &output};
    const struct option_row rows[] = {
        {.name = "since",
         .aliases = "replay",
         OPTION_IN(a.wanted.since),
         .help = "TIME  start of the period, such as 7d (ago), 03:12, or a revision",
         .required = true},
        {.name = "until",
         .aliases = "at",
         OPTION_IN(a.wanted.until),
         .help = "TIME  end of the period (default: now)"},
        {.name = "filename",
         .letter = 'f',
         OPTION_IN(a.files),
         .help = "PATH  manifests to test: a file, a directory, or - for standard input; may be "
                 "repeated"},
        {.name = "scoring-strategy",
         OPTION_IN(a.strategy),
         .help = "NAME  scoring strategy to test: LeastAllocated or MostAllocated"},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(a.wanted.ns),
         .help = "NAME  replay only this namespace, limited to what you have permission "
                 "to list (default: the whole cluster, for administrators)"},
        {.name = "from", OPTION_IN(a.wanted.from), .help = FORK_FROM_MEANING},
        {.name = "limit",
         OPTION_IN(output.limit),
         .help = "N  maximum number of table rows (default: 200)"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (!rc && a.strategy && strcmp(a.strategy, "MostAllocated") != 0 &&
        strcmp(a.strategy, "LeastAllocated") != 0)
        rc = cli_usage(c, "--scoring-strategy must be LeastAllocated or MostAllocated");
    output.is_json = c->output == OUTPUT_JSON;
    if (!rc) rc = rule_trial_run(&a, err);
    mem_free((void *)a.files.items);
    return rc;
}
