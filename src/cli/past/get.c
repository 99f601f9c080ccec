/* `logship past get` and `logship past describe` run kubectl itself against an earlier state of the cluster. */
#include "base/mem.h"
#include "cli/past/clusters/clusters.h"
#include "cli/past/past.h"
#include "node/host/exec.h"
#include "terminal/local_time.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

struct get_args {
    struct past_cli past;
    const char *as_of, *connect_timeout, *password;
    const char **words; /* The NULL-terminated arguments for kubectl. */
    size_t count;
};

static int get_help(const char *verb)
{
    printf("usage: %s past %s --as-of TIME [kubectl %s options]\n\n"
           "Run 'kubectl %s' against the cluster as it was at the given time or revision.\n"
           "Ages are relative to that time. All other options are passed to kubectl. These two\n"
           "commands are equivalent:\n\n"
           "    kubectl past %s pods -A --as-of 5m\n"
           "    kubectl --server https://192.0.2.1:6443/logship/at/5m %s pods -A\n\n"
           "options:\n  %-26s %s (required)\n  %-26s %s\n  %-26s %s\n  %-26s %s\n",
           cli_program, verb, verb, verb, verb, verb, "--as-of TIME",
           "point in time, such as 5m (ago), 00:05, 2026-12-20, or a revision", "--clusters LIST",
           "query several clusters: contexts, patterns, 'all' or NAME=KUBECONFIG",
           "--connect-timeout SECONDS",
           "with --clusters, how long to wait for a first response (default: 5)", "--help",
           "show this help");
    return 0;
}

/* Returns whether argv[*i] is the option `name`, and stores its value. If the value is in the next argument, *i is
 * advanced to that argument. */
static bool take(const char *name, int argc, char **argv, int *i, const char **value)
{
    size_t n = strlen(name);
    const char *word = argv[*i];
    if (strncmp(word, name, n) != 0) return false;
    if (word[n] == '=') {
        *value = word + n + 1;
        return true;
    }
    if (word[n] || *i + 1 >= argc) return false;
    *value = argv[++*i];
    return true;
}

/* Records the options that this command must know. They are also passed to kubectl. */
static void note_option(int argc, char **argv, int *i, struct past_cli *p)
{
    const struct {
        const char *name, **value;
    } noted[] = {
        {.name = "--context", .value = &p->access.context},
        {.name = "--cluster", .value = &p->access.cluster},
        {.name = "--user", .value = &p->access.user},
        {.name = "--token", .value = &p->access.token},
        {.name = "--client-certificate", .value = &p->access.cert},
        {.name = "--client-key", .value = &p->access.key},
        {.name = "--tls-server-name", .value = &p->access.tls_server_name},
        {.name = "--certificate-authority", .value = &p->access.ca},
        {.name = "--namespace", .value = &p->ns},
        {.name = "-n", .value = &p->ns},
        {.name = "--output", .value = &p->output},
        {.name = "-o", .value = &p->output},
    };
    for (size_t k = 0; k < COUNT_OF(noted); k++)
        if (take(noted[k].name, argc, argv, i, noted[k].value)) return;
    if (!strncmp(argv[*i], "-o", 2)) p->output = argv[*i] + 2;
}

/* Passes all arguments to kubectl except this command's own. --server and --kubeconfig are added later. */
static void sort_words(int argc, char **argv, struct get_args *w)
{
    struct past_cli *p = &w->past;
    for (int i = 1; i < argc; i++) {
        int first = i;
        if (take("--as-of", argc, argv, &i, &w->as_of) ||
            take("--clusters", argc, argv, &i, &p->clusters) ||
            take("--connect-timeout", argc, argv, &i, &w->connect_timeout) ||
            take("--kubeconfig", argc, argv, &i, &p->access.kubeconfig) ||
            take("--server", argc, argv, &i, &p->access.server) ||
            take("-s", argc, argv, &i, &p->access.server))
            continue;
        if (!take("--password", argc, argv, &i, &w->password)) note_option(argc, argv, &i, p);
        while (first <= i) w->words[w->count++] = argv[first++];
    }
    /* Any other format is kubectl's alone. */
    if (p->output && strcmp(p->output, "json") != 0 && strcmp(p->output, "yaml") != 0)
        p->output = NULL;
}

static int put_server(const struct get_args *w, struct buf *out, struct error *err)
{
    struct kube_access access;
    struct kubeconfig *files = kubeconfig_new();
    const struct past_cli *p = &w->past;
    int rc = access_find(&p->access, files, &access, err);
    if (!rc) {
        size_t n = strlen(access.server);
        while (n && access.server[n - 1] == '/') n--;
        buf_printf(out, "--server=%.*s/logship/at/", (int)n, access.server);
        rc = put_moment(p->zone, p->now_ms / 1000 * 1000, w->as_of, out, err);
    }
    kubeconfig_free(files);
    return rc;
}

static void add_option(struct get_args *w, const char *name, const char *value)
{
    if (!value) return;
    w->words[w->count++] = name;
    w->words[w->count++] = value;
}

static int get_work(void *ctx, const struct site *s, struct error *err)
{
    struct get_args *w = ctx;
    buf_auto struct buf server = BUF_INIT;
    mem_auto char *kubectl = exec_find("kubectl");
    if (!kubectl)
        return error_set(err, E_UNSUPPORTED,
                         "this verb needs kubectl, which is not installed (package "
                         "kubernetes-client)");
    int rc = put_server(w, &server, err);
    if (rc) return rc;
    add_option(w, "--kubeconfig", w->past.access.kubeconfig);
    add_option(w, "--context", s ? s->context : NULL);
    add_option(w, "--output", s && w->past.json ? "json" : NULL);
    w->words[w->count++] = server.data;
    /* The cache is disabled, because kubectl would otherwise store the discovery documents for every point in time. */
    w->words[w->count++] = "--cache-dir=/dev/null/none";
    fflush(stdout);
    execv(kubectl, (char *const *)w->words);
    return error_set(err, E_IO, "cannot run %s: %s", kubectl, strerror(errno));
}

static int get_run(struct get_args *w, struct error *err)
{
    const struct clusters_query q = {
        .past = &w->past, .until = w->as_of, .work = get_work, .ctx = w};
    uint64_t seconds = 0;
    if (!w->as_of) return error_set(err, E_INVALID, "say the time with --as-of, such as 5m");
    if (w->connect_timeout &&
        (!str_to_u64(str_of(w->connect_timeout), &seconds) || seconds > UINT_MAX))
        return error_set(err, E_INVALID, "--connect-timeout must be a number of seconds");
    if (w->password && w->past.clusters)
        return error_set(
            err, E_INVALID,
            "--clusters would send the password to every cluster: put it into the kubeconfig");
    w->past.connect_timeout_s = (unsigned)seconds;
    int rc = past_cli_prepare(&w->past, err);
    return rc ? rc : clusters_print_sections(&q, err);
}

static int get_main(const char *verb, int argc, char **argv)
{
    enum { ADDED_WORDS = 11 };
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) return get_help(verb);
    struct error err = {0};
    struct get_args w = {.words = mem_zalloc(((size_t)argc + ADDED_WORDS) * sizeof *w.words)};
    w.words[w.count++] = "kubectl";
    w.words[w.count++] = verb;
    sort_words(argc, argv, &w);
    int rc = get_run(&w, &err);
    mem_free(w.words);
    past_cli_close(&w.past);
    mem_auto char *name = mem_printf("past %s", verb);
    return rc < 0 ? cli_fail(name, &err) : rc;
}

int past_verb_get(int argc, char **argv)
{
    return get_main("get", argc, argv);
}

int past_verb_describe(int argc, char **argv)
{
    return get_main("describe", argc, argv);
}
