/* `logship fork --replay` shows how different rules would have affected the requests in a cluster's history. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "cli/fork/report.h"
#include "client/manifests.h"
#include "node/host/paths.h"
#include "setup/fork/fork_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char about[] =
    "Replay the changes that the cluster accepted during a period against different rules, and\n"
    "list what would have been rejected, modified or scheduled elsewhere. Requests that were\n"
    "rejected at the time are not replayed. The command starts no sandbox, calls no webhooks,\n"
    "and does not modify the original cluster.\n\n"
    "  logship fork --replay 7d -f quota.yaml\n"
    "  logship fork --replay 7d -n shop -f policy.yaml -f binding.yaml\n"
    "  logship fork --replay 24h --scoring-strategy MostAllocated\n\n"
    "The manifests apply to the whole period. They can contain ResourceQuotas, LimitRanges,\n"
    "PriorityClasses, RuntimeClasses, and admission policies with their bindings and\n"
    "parameters. A Namespace or Node is merged into the real object, so that you can test Pod\n"
    "Security labels, taints or allocatable resources.";

struct replay_args {
    struct fork_request wanted;
    struct option_list files;
    const char *strategy, *output;
    unsigned long long limit;
};

static int past_state(void *ctx, struct world **out, struct error *err)
{
    return period_state(ctx, out, err);
}

static int past_read(void *ctx, entry_wants_fn *wants, entry_event_fn *fn, void *fn_ctx,
                     struct error *err)
{
    return period_read(ctx, wants, fn, fn_ctx, err);
}

struct rule_reader {
    struct trial_rules *rules;
    const char *ns;
    const struct period *period;
    /* The state at the end of the period, which provides the CRDs. It is built when the first custom resource is
     * read. */
    struct world *last;
};

static int read_rule(void *ctx, const char *file, struct mp manifest, struct error *err)
{
    struct rule_reader *r = ctx;
    struct period end = *r->period;
    end.before = end.last;
    bool custom = !kind_by_gvk(mp_str(mp_get(manifest, "apiVersion")),
                               mp_str(mp_get(manifest, "kind")), NULL);
    int rc = custom && !r->last ? period_state(&end, &r->last, err) : 0;
    if (!rc) rc = trial_rules_add(r->rules, manifest, r->ns, r->last, err);
    return rc ? error_wrap(err, rc, "%s", file) : 0;
}

static int read_rules(const struct replay_args *a, struct rule_reader reader, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; !rc && i < a->files.count; i++) {
        size_t before = reader.rules->count;
        rc = manifests_read(a->files.items[i], false, read_rule, &reader, err);
        if (!rc && reader.rules->count == before)
            rc = error_set(err, E_INVALID, "%s holds no manifest", a->files.items[i]);
    }
    if (reader.last) world_free(reader.last);
    return rc;
}

static int replay_try(const struct replay_args *a, const struct capsule_head *capsule,
                      struct period *period, struct trial_rules *rules, struct error *err)
{
    enum scoring_strategy strategy =
        str_is(str_of(a->strategy), "MostAllocated") ? MOST_ALLOCATED : LEAST_ALLOCATED;
    bool knows_nodes = !capsule || !capsule->made_up_nodes, changes = a->strategy || rules->count;
    if (a->strategy && !knows_nodes)
        return error_set(err, E_DENIED,
                         "--scoring-strategy needs the nodes, and so the right to list them");
    const struct trial_options options = {
        .rules = rules,
        .places = knows_nodes && (a->strategy || !changes || trial_rules_affect_placement(rules)),
        .strategy = a->strategy ? &strategy : NULL};
    struct trial_result result;
    buf_auto struct buf text = BUF_INIT;
    int rc = trial_run(&(struct trial_past){past_state, past_read, period}, &options, &result, err);
    if (rc) return rc;
    const struct trial_report report = {
        &result, period->from_ms, period->until_ms, period->cut, options.places, changes, capsule};
    if (a->output)
        trial_report_json(&report, &text);
    else
        trial_report_text(&report, a->limit, &text);
    printable_escape(&text, 0, a->output ? PRINTABLE_JSON : PRINTABLE_LINES);
    fputs(text.data, stdout);
    trial_result_free(&result);
    return 0;
}

static int replay_from(const struct replay_args *a, const char *copy, struct error *err)
{
    struct fork_source source;
    struct period period;
    struct trial_rules rules = {0};
    int rc = fork_source_open(&source, &a->wanted, copy, err);
    if (rc) return rc;
    const struct capsule_head *capsule = source.capsule ? &source.capsule->head : NULL;
    rc = fork_source_period(&source, &period, err);
    if (!rc)
        rc = read_rules(
            a, (struct rule_reader){&rules, capsule ? capsule->ns : "default", &period, NULL}, err);
    if (!rc) rc = replay_try(a, capsule, &period, &rules, err);
    trial_rules_free(&rules);
    return fork_source_close(&source, rc, err);
}

/* Checks the arguments up front, because copying a long history takes time. */
static int replay_check_args(const struct replay_args *a, struct error *err)
{
    if (a->output && strcmp(a->output, "json") != 0)
        return error_set(err, E_INVALID, "-o takes json");
    if (a->strategy && strcmp(a->strategy, "MostAllocated") != 0 &&
        strcmp(a->strategy, "LeastAllocated") != 0)
        return error_set(err, E_INVALID, "--scoring-strategy is LeastAllocated or MostAllocated");
    for (size_t i = 0; i < a->files.count; i++)
        if (strcmp(a->files.items[i], "-") != 0 && access(a->files.items[i], R_OK) != 0)
            return files_errno(err, "read", a->files.items[i]);
    return 0;
}

/* Removes `dir` when this process exits. The directory holds a copy of the cluster's history, so it must not be left
 * behind even if the process is interrupted or killed. A child process therefore waits for EOF on a pipe that only this
 * process holds open. */
static void remove_at_end(const char *dir)
{
    int ends[2];
    char none;
    if (pipe2(ends, O_CLOEXEC)) return;
    if (fork() != 0) {
        close(ends[0]);
        return;
    }
    setsid(); /* A separate session keeps Ctrl-C from killing the child too. */
    close(ends[1]);
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        if (fd != ends[0]) close(fd);
    while (read(ends[0], &none, 1) < 0 && errno == EINTR) continue;
    path_remove_tree(dir);
    _exit(0);
}

static int replay_run(const struct replay_args *a, struct error *err)
{
    const char *tmp = getenv("TMPDIR");
    mem_auto char *dir = mem_printf("%s/logship-replay-XXXXXX", tmp && *tmp ? tmp : "/tmp");
    int rc = replay_check_args(a, err);
    if (rc) return rc;
    if (!mkdtemp(dir)) return files_errno(err, "make", dir);
    remove_at_end(dir);
    mem_auto char *copy = mem_printf("%s/past", dir);
    rc = replay_from(a, copy, err);
    (void)rmdir(dir);
    return rc;
}

int cmd_fork_replay(int argc, char **argv)
{
    static struct replay_args a = {.wanted.secret_names = true, .limit = 200};
    const struct option_row rows[] = {
        {.name = "replay",
         OPTION_IN(a.wanted.since),
         .help = "TIME  start of the period, such as 7d (ago), 03:12, or a revision",
         .required = true},
        {.name = "at", OPTION_IN(a.wanted.until), .help = "TIME  end of the period (default: now)"},
        {.name = "filename",
         OPTION_IN(a.files),
         .help = "PATH  manifests to test: a file, a directory, or - for standard input; may be "
                 "repeated"},
        {.name = "f", OPTION_IN(a.files), .help = "PATH  same as --filename"},
        {.name = "scoring-strategy",
         OPTION_IN(a.strategy),
         .help = "NAME  scoring strategy to test: LeastAllocated or MostAllocated"},
        NAMESPACE_OPTIONS(a.wanted,
                          "NAME  replay only this namespace, limited to what you have permission "
                          "to list (default: the whole cluster, for administrators)"),
        {.name = "from", OPTION_IN(a.wanted.from), .help = FORK_FROM_MEANING},
        {.name = "limit",
         OPTION_IN(a.limit),
         .help = "N  maximum number of table rows (default: 200)"},
        {.name = "o", OPTION_IN(a.output), .help = "json  print the results as JSON"},
        ACCESS_OPTIONS(a.wanted.access),
    };
    int rc = OPTIONS_PARSE("fork --replay", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    return replay_run(&a, &err) ? cli_fail("fork --replay", &err) : 0;
}
