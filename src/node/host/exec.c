#include "node/host/exec.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/str.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EXEC_TIMEOUT_MS = 60 * 1000, EXEC_OUT_MAX = 4 * 1024 * 1024 };

extern char **environ;

struct exec_child {
    pid_t pid;
    int in, out, err; /* This process's ends of the pipes. Each is -1 once it is closed. */
};

static void exec_close(int *fd)
{
    if (*fd >= 0) close(*fd);
    *fd = -1;
}

/* Returns whether a variable in the options overrides this inherited "NAME=value" entry. */
static bool exec_replaces(const struct exec_options *o, const char *inherited)
{
    size_t name = strcspn(inherited, "=") + 1;
    for (size_t i = 0; o->env && o->env[i]; i++)
        if (strncmp(o->env[i], inherited, name) == 0) return true;
    return false;
}

static char **exec_environ(const struct exec_options *o)
{
    size_t n = 0, at = 0;
    while (environ[n]) n++;
    for (size_t i = 0; o->env && o->env[i]; i++) n++;
    char **all = mem_alloc((n + 1) * sizeof *all);
    for (size_t i = 0; environ[i]; i++)
        if (!exec_replaces(o, environ[i])) all[at++] = environ[i];
    for (size_t i = 0; o->env && o->env[i]; i++) all[at++] = (char *)o->env[i];
    all[at] = NULL;
    return all;
}

static int exec_spawn(struct exec_child *c, const char *const *argv, const struct exec_options *o)
{
    int in[2], out[2], err[2];
    if (pipe2(in, O_CLOEXEC) < 0) return errno;
    if (pipe2(out, O_CLOEXEC) < 0) return close(in[0]), close(in[1]), errno;
    if (pipe2(err, O_CLOEXEC) < 0) {
        close(in[0]), close(in[1]), close(out[0]), close(out[1]);
        return errno;
    }
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    if (!o->shares_stdin) posix_spawn_file_actions_adddup2(&actions, in[0], 0);
    posix_spawn_file_actions_adddup2(&actions, out[1], 1);
    if (!o->shares_stderr) posix_spawn_file_actions_adddup2(&actions, err[1], 2);
    posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    posix_spawnattr_t attr;
    posix_spawnattr_init(&attr);
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setsigdefault(&attr, &all);
    posix_spawnattr_setpgroup(&attr, 0);
    int own_group = o->cancel ? POSIX_SPAWN_SETPGROUP : 0;
    posix_spawnattr_setflags(&attr,
                             (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | own_group));
    mem_auto char **env = exec_environ(o);
    int rc = posix_spawnp(&c->pid, argv[0], &actions, &attr, (char *const *)argv, env);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attr);
    close(in[0]), close(out[1]), close(err[1]);
    c->in = in[1], c->out = out[0], c->err = err[0];
    if (rc) exec_close(&c->in), exec_close(&c->out), exec_close(&c->err);
    return rc;
}

static void exec_read_output(int *fd, struct buf *to, size_t max)
{
    char chunk[8192];
    ssize_t n = read(*fd, chunk, sizeof chunk);
    if (n <= 0) {
        if (n == 0 || errno != EINTR) exec_close(fd);
        return;
    }
    if (to->len <= (max ? max : EXEC_OUT_MAX)) buf_append(to, chunk, (size_t)n);
}

static void exec_write_input(struct exec_child *c, const struct exec_options *o, size_t *given)
{
    ssize_t n = write(c->in, o->input + *given, o->input_len - *given);
    if (n > 0) *given += (size_t)n;
    if ((n < 0 && errno != EINTR && errno != EAGAIN) || *given == o->input_len) exec_close(&c->in);
}

/* Writes the input, and reads stdout and stderr until both are closed. Returns E_TIMEOUT if the time limit passes
 * first, and E_GONE if the run is canceled. */
static int exec_transfer(struct exec_child *c, const struct exec_options *o, struct buf *out,
                         struct buf *noise)
{
    uint64_t end = clock_now_ms() + (o->timeout_ms ? o->timeout_ms : EXEC_TIMEOUT_MS);
    size_t given = 0;
    if (o->input_len == 0) exec_close(&c->in);
    while (c->out >= 0 || c->err >= 0) {
        uint64_t now = clock_now_ms();
        if (now >= end) return E_TIMEOUT;
        struct pollfd fds[4] = {{c->in, POLLOUT, 0},
                                {c->out, POLLIN, 0},
                                {c->err, POLLIN, 0},
                                {o->cancel ? o->cancel : -1, POLLIN, 0}};
        if (poll(fds, 4, (int)(end - now)) < 0 && errno != EINTR) return E_TIMEOUT;
        if (fds[3].revents) return E_GONE;
        if (c->in >= 0 && fds[0].revents) exec_write_input(c, o, &given);
        if (c->out >= 0 && fds[1].revents) exec_read_output(&c->out, out, o->out_max);
        if (o->out_max && out->len > o->out_max) return E_TOOBIG;
        if (c->err >= 0 && fds[2].revents) exec_read_output(&c->err, noise, 0);
    }
    return 0;
}

static int exec_fail(const char *program, const char *what, int number, const struct buf *noise,
                     const struct buf *out, struct error *err)
{
    const struct buf *said = noise->len || !out ? noise : out;
    size_t n = said->len;
    while (n && said->data[n - 1] == '\n') n--;
    size_t from = n > 240 ? n - 240 : 0;
    return error_set(err, E_IO, "%s: %s %d%s%.*s", program, what, number, n ? ": " : "",
                     (int)(n - from), n ? said->data + from : "");
}

int exec_run(const char *const *argv, const struct exec_options *options, struct buf *out,
             struct error *err)
{
    static const struct exec_options none;
    const struct exec_options *o = options ? options : &none;
    struct buf buf_auto noise = BUF_INIT, own = BUF_INIT;
    struct exec_child c = {0};
    int rc = exec_spawn(&c, argv, o);
    if (rc) return error_set(err, E_IO, "%s: %s", argv[0], strerror(rc));
    int cut = exec_transfer(&c, o, out ? out : &own, &noise);
    exec_close(&c.in), exec_close(&c.out), exec_close(&c.err);
    if (cut) kill(o->cancel ? -c.pid : c.pid, SIGKILL);
    if (o->errors && noise.len) buf_append(o->errors, noise.data, noise.len);
    int status = 0;
    while (waitpid(c.pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (cut == E_GONE) return error_set(err, cut, "%s was cancelled", argv[0]);
    if (cut == E_TOOBIG)
        return error_set(err, cut, "%s printed more than %zu MiB", argv[0], o->out_max >> 20);
    if (cut) return error_set(err, cut, "%s did not finish in time", argv[0]);
    if (o->shares_stderr) out = &noise;
    if (WIFSIGNALED(status)) {
        return exec_fail(argv[0], "ended by signal", WTERMSIG(status), &noise, out, err);
    }
    if (WEXITSTATUS(status)) {
        return exec_fail(argv[0], "exit code", WEXITSTATUS(status), &noise, out ? out : &own, err);
    }
    return 0;
}

char *exec_find(const char *name)
{
    if (strchr(name, '/')) return access(name, X_OK) == 0 ? mem_strdup(name) : NULL;
    const char *given = getenv("PATH");
    mem_auto char *places =
        mem_printf("%s:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                   given ? given : "/usr/bin");
    struct str rest = str_of(places), place;
    while (str_split(&rest, ':', &place)) {
        char *path = mem_printf("%.*s/%s", STR_ARGS(place), name);
        if (place.n && access(path, X_OK) == 0) return path;
        mem_free(path);
    }
    return NULL;
}
