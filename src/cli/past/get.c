/* `logship past get` and `logship past describe` run kubectl itself against an earlier state of the cluster. */
#include "base/clock.h"
#include "base/mem.h"
#include "cli/past/past.h"
#include "cli/past/text/local_time.h"
#include "node/host/exec.h"
#include "proto/scalar/time_zone.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

struct get_args {
    struct access_options access;
    const char *as_of;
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
           "options:\n  %-26s %s (required)\n  %-26s %s\n",
           cli_program, verb, verb, verb, verb, verb, "--as-of TIME",
           "point in time, such as 5m (ago), 00:05, 2026-12-20, or a revision", "--help",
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

/* Passes all arguments to kubectl except --as-of and --server, which are later combined into one URL. The options that
 * select the cluster are both passed on and recorded here. */
static void sort_words(int argc, char **argv, struct get_args *w)
{
    for (int i = 1; i < argc; i++) {
        int first = i;
        if (take("--as-of", argc, argv, &i, &w->as_of) ||
            take("--server", argc, argv, &i, &w->access.server) ||
            take("-s", argc, argv, &i, &w->access.server))
            continue;
        if (!take("--context", argc, argv, &i, &w->access.context) &&
            !take("--cluster", argc, argv, &i, &w->access.cluster))
            take("--kubeconfig", argc, argv, &i, &w->access.kubeconfig);
        while (first <= i) w->words[w->count++] = argv[first++];
    }
}

static int put_server(const struct get_args *w, struct buf *out, struct error *err)
{
    struct kube_access access;
    struct kubeconfig *files = kubeconfig_new();
    struct time_zone *zone = local_zone();
    int rc = access_find(&w->access, files, &access, err);
    if (!rc) {
        size_t n = strlen(access.server);
        while (n && access.server[n - 1] == '/') n--;
        buf_printf(out, "--server=%.*s/logship/at/", (int)n, access.server);
        rc = put_moment(zone, clock_wall_s() * 1000, w->as_of, out, err);
    }
    time_zone_free(zone);
    kubeconfig_free(files);
    return rc;
}

static int get_run(struct get_args *w, struct error *err)
{
    buf_auto struct buf server = BUF_INIT;
    mem_auto char *kubectl = exec_find("kubectl");
    if (!w->as_of) return error_set(err, E_INVALID, "say the time with --as-of, such as 5m");
    if (!kubectl)
        return error_set(err, E_NOTFOUND,
                         "this verb needs kubectl, which is not installed (package "
                         "kubernetes-client)");
    int rc = put_server(w, &server, err);
    if (rc) return rc;
    w->words[w->count++] = server.data;
    /* The cache is disabled, because kubectl would otherwise store the discovery documents for every point in time. */
    w->words[w->count++] = "--cache-dir=/dev/null/none";
    fflush(stdout);
    execv(kubectl, (char *const *)w->words);
    return error_set(err, E_IO, "cannot run %s: %s", kubectl, strerror(errno));
}

static int get_main(const char *verb, int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) return get_help(verb);
    struct error err = {0};
    struct get_args w = {.words = mem_zalloc(((size_t)argc + 5) * sizeof *w.words)};
    w.words[w.count++] = "kubectl";
    w.words[w.count++] = verb;
    sort_words(argc, argv, &w);
    get_run(&w, &err);
    mem_free(w.words);
    mem_auto char *name = mem_printf("past %s", verb);
    return cli_fail(name, &err);
}

int past_verb_get(int argc, char **argv)
{
    return get_main("get", argc, argv);
}

int past_verb_describe(int argc, char **argv)
{
    return get_main("describe", argc, argv);
}
