#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/zone_files.h"
#include "proto/scalar/time_zone.h"
#include "proto/schema/schema.h"
#include "terminal/options.h"
#include "version.h"

#include <signal.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static int print_version(void)
{
    return puts("logship " LOGSHIP_VERSION " (commit " LOGSHIP_COMMIT
                ")\nbuild " LOGSHIP_BUILD_VERSION) < 0;
}

static int cmd_version(int argc, char **argv)
{
    int rc = options_parse("version", "Print the version and the commit of this program.", NULL, 0,
                           argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    return print_version();
}

static const struct verb verb_version = {
    .name = "version", .summary = "Print the version", .run = cmd_version};

static const struct verb *const verbs[] = {
    &verb_up,         &verb_down,    &verb_init,       &verb_join,    &verb_token,
    &verb_settings,   &verb_keys,    &verb_kubeconfig, &verb_address, &verb_move,
    &verb_reset,      &verb_follow,  &verb_switch,     &verb_promote, &verb_site,
    &verb_clusterset, &verb_status,  &verb_log,        &verb_past,    &verb_ui,
    &verb_mcp,        &verb_replay,  &verb_verify,     &verb_backup,  &verb_restore,
    &verb_fork,       &verb_capsule, &verb_bench,      &verb_import,  &verb_preflight,
    &verb_master,     &verb_node,    &verb_simnodes,   &verb_version,
};

static int usage(FILE *out)
{
    fprintf(out, "logship: a Kubernetes-compatible cluster manager with a replicated event log\n\n"
                 "usage: logship VERB [options]\n\n");
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        fprintf(out, "  %-10s %s\n", verbs[i]->name, verbs[i]->summary);
    fprintf(out,
            "\nUse 'logship VERB --help' for more information about a command.\n\n"
            "To start a local cluster:\n"
            "    logship up --dir /tmp/ship --legacy-behavior disabled --detach\n"
            "    kubectl --kubeconfig /tmp/ship/kubeconfig get nodes\n"
            "To create a cluster on several machines:\n"
            "    logship init --legacy-behavior disabled   on the first; prints the join command\n"
            "    logship join TOKEN@ADDRESS                on each other machine\n");
    return out == stdout ? 0 : 2;
}

/* Prints the help of the command `name`, or the general usage if `name` is NULL or unknown. */
static int help(char *name)
{
    char option[] = "--help";
    for (size_t i = 0; name && i < COUNT_OF(verbs); i++)
        if (strcmp(name, verbs[i]->name) == 0)
            return verbs[i]->run(2, (char *[]){name, option, NULL});
    return usage(stdout);
}

/* Returns whether this program was started as a kubectl plugin. For `kubectl past`, kubectl runs `kubectl-past`, which
 * is a link to this program. */
static bool is_plugin(const char *path)
{
    const char *slash = strrchr(path, '/');
    return strcmp(slash ? slash + 1 : path, "kubectl-past") == 0;
}

static void exit_on_signal(int number)
{
    _exit(128 + number);
}

/* The kernel drops a signal for the first process of a container unless that process handles it, so a command such as
 * `logship log --follow` could not be stopped there. A command that stops gracefully replaces these handlers. */
static void handle_signals_as_init(void)
{
    static const int numbers[] = {SIGTERM, SIGINT};
    if (getpid() != 1) return;
    for (size_t i = 0; i < COUNT_OF(numbers); i++) signal(numbers[i], exit_on_signal);
}

int main(int argc, char **argv)
{
    /* Without this, a process that was started through /proc/self/exe would appear as "exe" in `ps` and `top`. */
    prctl(PR_SET_NAME, "logship");
    signal(SIGPIPE, SIG_IGN);
    handle_signals_as_init();
    if (sodium_init() < 0) return 1;
    schema_init();
    time_zone_database = zone_files_read;
    if (argc && is_plugin(argv[0])) {
        cli_program = "kubectl";
        return verb_past.run(argc, argv);
    }
    if (argc < 2) return usage(stderr);
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) return usage(stdout);
    if (strcmp(argv[1], "help") == 0) return help(argv[2]);
    if (strcmp(argv[1], "--version") == 0) return print_version();
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        if (strcmp(argv[1], verbs[i]->name) == 0) return verbs[i]->run(argc - 1, argv + 1);
    fprintf(stderr, "logship: there is no verb '%s'\n\n", argv[1]);
    return usage(stderr);
}
