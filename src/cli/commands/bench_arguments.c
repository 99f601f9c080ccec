#include "cli/commands/bench_arguments.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "bench/servers/children.h"
#include "proto/scalar/names.h"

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

/* Titles name the columns and the rows of the results, so they must differ. */
static const char *bench_distinct_title(const struct cluster_choice *sides, size_t index)
{
    size_t same = 0;
    for (size_t i = 0; i < index; i++)
        same += !strcmp(sides[i].scheduler.title, sides[index].scheduler.title);
    mem_auto char *numbered = mem_printf("%s #%zu", sides[index].scheduler.title, same + 1);
    return same ? istr_of(numbered) : sides[index].scheduler.title;
}

static int bench_choose_schedulers(struct bench_arguments *a, struct error *err)
{
    const struct cluster_choice first = a->sides[0];
    const char *const bad_name =
        a->scheduler_name ? name_check_dns_subdomain(str_of(a->scheduler_name)) : NULL;
    const struct bench_rule rules[] = {
        {a->schedulers.count > BENCH_SIDES_MAX, "--scheduler can be given at most 8 times"},
        {a->schedulers.count && a->against, "--scheduler and --against cannot be used together"},
        {!a->schedulers.count && (a->scheduler_name || a->seed != 1),
         "--scheduler-name and --seed need --scheduler"},
        {bad_name != NULL, "--scheduler-name must be a DNS subdomain, such as my-scheduler"},
    };
    bool has_command = false;
    int rc = bench_check_rules(rules, COUNT_OF(rules), err);
    for (size_t i = 0; !rc && i < a->schedulers.count; i++) {
        struct scheduler_choice *s = &a->sides[i].scheduler;
        a->sides[i] = first;
        rc = scheduler_choice_parse(a->schedulers.items[i], a->gpu_weight, s, err);
        s->seed = a->seed;
        if (s->type == SCHEDULER_COMMAND) s->name = a->scheduler_name;
        has_command |= s->type == SCHEDULER_COMMAND;
        a->sides[i].title = bench_distinct_title(a->sides, i);
    }
    if (rc || has_command || !a->scheduler_name) return rc;
    return error_set(err, E_INVALID,
                     "--scheduler-name is for a command; a configuration of kube-scheduler names "
                     "its own profiles");
}

static void bench_add_scheduler_rows(struct bench_arguments *a, struct buf *rows)
{
    const struct option_row schedulers[] = {
        {.name = "scheduler",
         OPTION_IN(a->schedulers),
         .help = "WHAT  scheduler to start on a new cluster: logship[:STRATEGY], "
                 "kube-scheduler[:STRATEGY], a KubeSchedulerConfiguration file, or a shell command "
                 "that uses $KUBECONFIG; repeat it to compare schedulers"},
        {.name = "scheduler-name",
         OPTION_IN(a->scheduler_name),
         .help = "NAME  schedulerName of the pods for such commands (default: default-scheduler)"},
        {.name = "seed",
         OPTION_IN(a->seed),
         .help =
             "N  value of $BENCH_SEED for such commands, which rises with each round (default: 1)"},
        {.name = "save",
         OPTION_IN(a->save_dir),
         .help = "DIR  write results.json, pods.csv, report.html and the schedulers' output here"},
    };
    options_append((struct option_rows){schedulers, COUNT_OF(schedulers)}, rows);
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
    a->seed = a->gpu_weight = 1;
    options_append(own, &rows);
    if (uses & BENCH_USES_SCHEDULERS) bench_add_scheduler_rows(a, &rows);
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
    if (cluster_choices_resolve(a->sides, a->against, &err) || bench_choose_schedulers(a, &err))
        return cli_usage(c, "%s", err.text);
    return 0;
}

int bench_check_rules(const struct bench_rule *rules, size_t count, struct error *err)
{
    for (size_t i = 0; i < count; i++)
        if (rules[i].is_broken) return error_set(err, E_INVALID, "%s", rules[i].text);
    return 0;
}

int bench_open_outputs(const struct bench_arguments *a, struct bench_report **out,
                       struct error *err)
{
    mem_auto char *saved = a->save_dir ? mem_printf("%s/report.html", a->save_dir) : NULL;
    int rc = a->save_dir ? files_make_dirs(a->save_dir, err) : 0;
    if (rc) return error_wrap(err, rc, "--save");
    return bench_report_open(a->report_path ? a->report_path : saved, a->command_line, out, err);
}

int bench_finish(const struct invocation *c, struct bench_report *report, int rc, struct error *err)
{
    if (rc < 0) rc = cli_fail(c->command->path, err);
    if (bench_report_close(report, err)) rc = cli_fail(c->command->path, err);
    return rc && bench_interrupts ? BENCH_EXIT_INTERRUPTED : rc;
}
