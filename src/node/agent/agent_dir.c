/* Locks the node's directory so that only one agent uses it at a time. The directory also stores an ID, by which the
 * masters recognize the agent after a restart. */
#include "node/agent/agent.h"

#include "base/trace.h"
#include "node/host/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

/* WAIT_MS is how long to wait for the lock. A stopping agent may need that long to exit, and its successor may already
 * have been started. */
enum { WAIT_MS = 10 * 1000, STEP_MS = 100 };

static int dir_in_use(const struct agent *a, struct error *err)
{
    char pid[24] = "unknown";
    ssize_t n = pread(a->lock, pid, sizeof pid - 1, 0);
    if (n > 0) pid[n] = '\0';
    return error_set(err, E_LOCKED,
                     "--dir %s is in use by another agent (pid %s): give each node a directory of "
                     "its own",
                     a->dir, pid);
}

static int dir_lock(struct agent *a, struct error *err)
{
    mem_auto char *file = mem_printf("%s/" NODE_LOCK_FILE, a->dir);
    a->lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (a->lock < 0) return error_set(err, E_IO, "%s: %s", file, strerror(errno));
    for (int waited = 0; flock(a->lock, LOCK_EX | LOCK_NB) != 0; waited += STEP_MS) {
        if (errno != EWOULDBLOCK && errno != EINTR)
            return error_set(err, E_IO, "%s cannot be locked: %s", file, strerror(errno));
        if (waited >= WAIT_MS) return dir_in_use(a, err);
        if (waited == 0) trace_info("node", "waiting for another agent to release %s", a->dir);
        (void)usleep(STEP_MS * 1000);
    }
    char pid[24];
    int n = snprintf(pid, sizeof pid, "%ld", (long)getpid());
    /* The PID in the file is only a hint for other agents, so a failure to write it is not an error. */
    if (ftruncate(a->lock, 0) || pwrite(a->lock, pid, (size_t)n, 0) != n)
        trace_debug("node", "%s: %s", file, strerror(errno));
    return 0;
}

static int dir_identify(struct agent *a, struct error *err)
{
    mem_auto char *file = mem_printf("%s/agent-id", a->dir);
    struct buf buf_auto text = BUF_INIT;
    struct uid uid;
    int rc = path_read(file, &text, err);
    if (rc && rc != E_NOTFOUND) return rc;
    if (!rc && text.len >= UID_TEXT - 1 && uid_parse((struct str){text.data, UID_TEXT - 1}, &uid)) {
        uid_text(&uid, a->id);
        return 0;
    }
    if (getrandom(&uid, sizeof uid, 0) != sizeof uid)
        return error_set(err, E_IO, "cannot generate random numbers: %s", strerror(errno));
    uid_text(&uid, a->id);
    return path_replace(file, str_of(a->id), 0600, err);
}

int agent_dir_open(struct agent *a, struct error *err)
{
    int rc = path_make_dir(a->dir, 0755, err);
    if (!rc) rc = dir_lock(a, err);
    return rc ? rc : dir_identify(a, err);
}

void agent_dir_close(struct agent *a)
{
    if (a->lock >= 0) close(a->lock);
}
