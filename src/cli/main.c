#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/zone_files.h"
#include "proto/scalar/time_zone.h"
#include "proto/schema/schema.h"
#include "terminal/options.h"

#include <signal.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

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
    if (!argc || !is_plugin(argv[0])) return commands_run(argc, argv);
    mem_auto char **words = mem_zalloc(((size_t)argc + 2) * sizeof *words);
    memcpy(words + 1, argv, (size_t)argc * sizeof *words);
    words[0] = argv[0];
    words[1] = "past";
    cli_program = "kubectl";
    return commands_run(argc + 1, words);
}
