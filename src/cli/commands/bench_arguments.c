#include "cli/commands/bench_arguments.h"

#include "base/printable.h"
#include "bench/servers/children.h"

enum { BENCH_EXIT_INTERRUPTED = 130 };

/* Reports are passed around, so the command line in them must not contain a token. */
static const char *bench_command_line(const struct invocation *c)
{
    buf_auto struct buf line = BUF_INIT;
    buf_printf(&line, "logship %s", c->command->path);
    for (int i = 1; i < c->argc; i++) {
        const char *word = !strcmp(c->argv[i - 1], "--token") ? "REDACTED" : c->argv[i];
        printable_put_command(&line, " %s",
                              str_starts(str_of(word), "--token=") ? "--token=REDACTED" : word);
    }
    return istr_of(line.data);
}

int bench_arguments_parse(struct invocation *c, const char *about, struct option_rows own,
                          unsigned uses, struct bench_arguments *a)
{
    struct cluster_choice *first = a->sides;
    const struct option_row dir[] = {
        {.name = "dir", OPTION_IN(first->dir), .help = "DIR  use this running local cluster"},
        {.name = "processes",
         OPTION_IN(first->processes),
         .help = "NAMES  with a kubeconfig: measure the CPU time and memory of these control plane "
                 "programs on this machine"},
    };
    const struct option_row kubeconfig[] = {
        {.name = "kubeconfig",
         OPTION_IN(c->access.kubeconfig),
         .help = "FILE  use the cluster in this kubeconfig, which can be any Kubernetes cluster"},
        {.name = "context",
         OPTION_IN(c->access.context),
         .help = "NAME  kubeconfig context to use"},
    };
    const struct option_row report = {
        .name = "report",
        OPTION_IN(a->report_path),
        .help = "FILE  also write an HTML report with plots of the results"};
    const struct option_row always[] = {
        {.name = "against",
         OPTION_IN(a->against),
         .help = "FILE  compare with another logship binary, or with the cluster in a kubeconfig"},
        {.name = "program",
         OPTION_IN(first->program),
         .help = "PATH  logship binary to start the cluster with"},
        {.name = "api-port",
         OPTION_IN(first->port),
         .help = "PORT  API port of the first master (default: a free port, starting at 20000)"},
    };
    buf_auto struct buf rows = BUF_INIT;
    options_append(own, &rows);
    options_append((struct option_rows){always, COUNT_OF(always)}, &rows);
    options_append(*passed_options_rows(PASSED_BY_BENCH), &rows);
    if (uses & BENCH_USES_REPORT) options_append((struct option_rows){&report, 1}, &rows);
    if (uses & BENCH_USES_DIR) options_append((struct option_rows){dir, COUNT_OF(dir)}, &rows);
    if (uses & BENCH_USES_KUBECONFIG)
        options_append((struct option_rows){kubeconfig, COUNT_OF(kubeconfig)}, &rows);
    a->command_line = bench_command_line(c); /* Parsing reorders the arguments. */
    int rc = cli_parse(c, about, options_of(&rows).items, options_of(&rows).count);
    if (rc) return rc;
    struct error err = {0};
    first->title = "this build";
    first->access = c->access;
    first->passed = passed_options_given();
    return cluster_choices_resolve(a->sides, a->against, &err) ? cli_usage(c, "%s", err.text) : 0;
}

int bench_check_rules(const struct bench_rule *rules, size_t count, struct error *err)
{
    for (size_t i = 0; i < count; i++)
        if (rules[i].is_broken) return error_set(err, E_INVALID, "%s", rules[i].text);
    return 0;
}

int bench_finish(const struct invocation *c, struct bench_report *report, int rc, struct error *err)
{
    if (rc < 0) rc = cli_fail(c->command->path, err);
    if (bench_report_close(report, err)) rc = cli_fail(c->command->path, err);
    return rc && bench_interrupts ? BENCH_EXIT_INTERRUPTED : rc;
}
