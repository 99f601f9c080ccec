#include "client/bisect/command.h"

#include "base/mem.h"
#include "client/catalog.h"
#include "client/child_kubeconfig.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns a copy of the environment in which the variables in `own` are overridden. This program's own environment must
 * keep pointing to the live cluster. The caller frees the array. */
static char **environment_with(char *const *own, size_t count)
{
    size_t n = 0, kept = count;
    while (environ[n]) n++;
    char **all = mem_zalloc((n + count + 1) * sizeof *all);
    memcpy(all, own, count * sizeof *all);
    for (size_t i = 0; i < n; i++) {
        bool replaced = false;
        for (size_t k = 0; k < count; k++)
            replaced |= strncmp(environ[i], own[k], strcspn(own[k], "=") + 1) == 0;
        if (!replaced) all[kept++] = environ[i];
    }
    return all;
}

static int spawn_and_wait(char *const *argv, char *const *env, int *exit_code, struct error *err)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t usual;
    pid_t pid;
    int status = 0;
    sigemptyset(&usual);
    sigaddset(&usual, SIGPIPE);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &usual);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    int failure = posix_spawnp(&pid, argv[0], &actions, &attributes, argv, env);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    if (failure)
        return error_set(err, E_IO, "cannot run '%s': %s%s", argv[0], strerror(failure),
                         strchr(argv[0], ' ') ? ". To run a shell command line, use sh -c" : "");
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
    if (!WIFEXITED(status))
        return error_set(err, E_IO, "the command was killed by signal %d", WTERMSIG(status));
    *exit_code = WEXITSTATUS(status);
    return 0;
}

int bisect_run_command(struct past_cli *p, char *const *argv, struct mp moment, int *exit_code,
                       struct error *err)
{
    int64_t revision = mp_i64(mp_get(moment, "revision"), 0);
    mem_auto char *prefix = mem_printf("/logship/at/%" PRId64, revision);
    struct child_kubeconfig kubeconfig = {"past", prefix, .ns = p->ns};
    int rc = child_kubeconfig_open(&kubeconfig, p->session, err);
    if (rc) return rc;
    mem_auto char *when = object_text(moment, "time"),
                  *config = mem_printf("KUBECONFIG=%s", kubeconfig.path),
                  *number = mem_printf("PAST_REVISION=%" PRId64, revision),
                  *time = mem_printf("PAST_TIME=%s", when);
    /* The cache is disabled, because kubectl would otherwise store the discovery documents for every point in time. */
    char *const own[] = {config, number, time, "KUBECACHEDIR=/dev/null/none"};
    mem_auto char **env = environment_with(own, COUNT_OF(own));
    rc = spawn_and_wait(argv, env, exit_code, err);
    close(kubeconfig.fd);
    return rc;
}
