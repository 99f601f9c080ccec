#include "node/network/dns/dns_child.h"

#include "base/mem.h"
#include "node/network/dns/dns_channel.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    CHILD_FDS_MAX = DNS_FIRST_SOCKET_FD + 4,
    CHILD_OUTPUT_MAX = 400,
    /* The channel holds a burst of changes, so that the process sees all of it before the next query. */
    CHANNEL_BUFFER = 4 * 1024 * 1024,
};

/* /proc/self/exe still leads to this program after its file has been replaced. In a release it is the launcher, which
 * then loads the version that is installed now. Returns an errno value. */
static int child_execute(pid_t *pid, const posix_spawn_file_actions_t *actions)
{
    static const char *const words[] = {"logship", "node", "dns", NULL};
    /* A build that uses libraries in another place cannot start without this variable. */
    const char *libraries = getenv("LD_LIBRARY_PATH");
    mem_auto char *variable = libraries ? mem_printf("LD_LIBRARY_PATH=%s", libraries) : NULL;
    char *const environment[] = {variable, NULL};
    posix_spawnattr_t attributes;
    sigset_t none;
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    /* In its own session, the process has no terminal and does not get the terminal's signals. */
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSID);
    int rc =
        posix_spawn(pid, "/proc/self/exe", actions, &attributes, (char *const *)words, environment);
    posix_spawnattr_destroy(&attributes);
    return rc;
}

/* Gives the process fds[i] as its descriptor i, and no others. Each is first copied above that range, so that placing
 * one cannot overwrite another. Returns an errno value. */
static int child_spawn(pid_t *pid, const int *fds, int count)
{
    posix_spawn_file_actions_t actions;
    int copies[CHILD_FDS_MAX], copied = 0, rc = 0;
    posix_spawn_file_actions_init(&actions);
    for (; !rc && copied < count; copied++) {
        int copy = copies[copied] = fcntl(fds[copied], F_DUPFD_CLOEXEC, count);
        rc = copy < 0 ? errno : posix_spawn_file_actions_adddup2(&actions, copy, copied);
    }
    if (!rc) rc = posix_spawn_file_actions_addclosefrom_np(&actions, count);
    if (!rc) rc = child_execute(pid, &actions);
    posix_spawn_file_actions_destroy(&actions);
    while (copied--)
        if (copies[copied] >= 0) close(copies[copied]);
    return rc;
}

static void close_if_open(int fd)
{
    if (fd >= 0) close(fd);
}

int dns_child_start(struct dns_child *c, const struct dns_sockets *sockets, struct error *err)
{
    int channel[2] = {-1, -1}, output[2] = {-1, -1}, size = CHANNEL_BUFFER, rc = 0;
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (null < 0 || pipe2(output, O_CLOEXEC | O_NONBLOCK) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, channel))
        rc = errno;
    int fds[CHILD_FDS_MAX] = {null, output[1], output[1], [DNS_CHANNEL_FD] = channel[1]};
    int count = DNS_FIRST_SOCKET_FD;
    for (unsigned i = 0; i < sockets->count; i++) {
        fds[count++] = sockets->pairs[i].udp;
        fds[count++] = sockets->pairs[i].tcp;
    }
    if (!rc) rc = child_spawn(&c->pid, fds, count);
    close_if_open(null);
    close_if_open(output[1]);
    close_if_open(channel[1]);
    if (rc) {
        c->pid = 0;
        close_if_open(output[0]);
        close_if_open(channel[0]);
        return error_set(err, E_IO, "could not be started: %s", strerror(rc));
    }
    setsockopt(channel[0], SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size);
    c->output = output[0];
    return channel[0];
}

static void child_put_output(const struct dns_child *c, struct buf *out)
{
    char text[CHILD_OUTPUT_MAX];
    ssize_t n = read(c->output, text, sizeof text);
    for (ssize_t i = 0; i < n; i++) buf_putc(out, text[i] > ' ' && text[i] <= '~' ? text[i] : ' ');
}

bool dns_child_reap(struct dns_child *c, bool waits, struct buf *cause, struct buf *output)
{
    int status = 0;
    pid_t ended;
    kill(c->pid, SIGKILL);
    while ((ended = waitpid(c->pid, &status, waits ? 0 : WNOHANG)) < 0 && errno == EINTR) {
    }
    if (!ended) return false;
    if (WIFSIGNALED(status))
        buf_printf(cause, "was killed by signal %d", WTERMSIG(status));
    else
        buf_printf(cause, "exited with status %d", WEXITSTATUS(status));
    child_put_output(c, output);
    close(c->output);
    c->pid = 0;
    return true;
}
