/* Hellos between the masters of a test cluster: its network has no connections that would exchange
 * them. */
#pragma once

#include "raft/cluster.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

static inline int hello_exchange(struct master *from, struct master *to, struct error *err)
{
    struct buf buf_auto bytes = BUF_INIT;
    quorum_hello_write(from->q, to->position + 1, &bytes);
    return quorum_hello_check(to->q, from->position + 1, (struct str){bytes.data, bytes.len}, true,
                              err);
}

/* Does this hello end the receiving process? Tried in a child, since it aborts. */
static inline bool hello_ends_receiver(struct master *from, struct master *to)
{
    pid_t child = fork();
    if (child == 0) {
        int null = open("/dev/null", O_WRONLY);
        dup2(null, STDERR_FILENO);
        signal(SIGABRT, SIG_DFL);
        hello_exchange(from, to, NULL);
        _exit(0);
    }
    int status;
    waitpid(child, &status, 0);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
}
