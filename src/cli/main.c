#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/zone_files.h"
#include "proto/scalar/time_zone.h"
#include "proto/schema/schema.h"
#include "terminal/options.h"

#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* Returns the name by which this program was started, which may be that of a link to it. */
static char *started_as(char *path)
{
    char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* Runs the command line with the path of a command inserted before the arguments. */
static int run_below(char *const *path, int depth, int argc, char **argv)
{
    mem_auto char **words = mem_zalloc(((size_t)argc + (size_t)depth + 1) * sizeof *words);
    memcpy(words + depth, argv, (size_t)argc * sizeof *words);
    memcpy(words + 1, path, (size_t)depth * sizeof *words);
    words[0] = argv[0];
    return commands_run(argc + depth, words);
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
    time_zone_database = zone_files_read;
    char *name = argc ? started_as(argv[0]) : "";
    if (strcmp(name, "etcd") == 0 || strcmp(name, "kube-apiserver") == 0)
        return run_below((char *[]){"envtest", name}, 2, argc, argv);
    /* For `kubectl past`, kubectl runs the plugin `kubectl-past`. */
    if (strcmp(name, "kubectl-past") != 0) return commands_run(argc, argv);
    cli_program = "kubectl";
    return run_below((char *[]){"past"}, 1, argc, argv);
}
