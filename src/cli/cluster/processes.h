/* The processes of a local cluster: starting them in the background, and finding them again through
 * the file DIR/pids. */
#ifndef LOGSHIP_CLI_CLUSTER_PROCESSES_H
#define LOGSHIP_CLI_CLUSTER_PROCESSES_H

#include "base/str.h"
#include "cli/cluster/cluster_dir.h"

#include <sys/types.h>

struct process {
    char name[32];
    pid_t pid;
};
struct processes {
    struct process *items;
    size_t count;
};
/* Those of DIR/pids that are alive and still belong to this cluster. */
void processes_read(const struct cluster_dir *d, struct processes *out);
int processes_write(const struct cluster_dir *d, const struct processes *p, struct error *err);
pid_t processes_find(const struct processes *p, const char *name); /* 0: not running */
void processes_free(struct processes *p);

/* Runs this program with argv (NULL-terminated, argv[0] is the verb) in a session of its own, adds
 * it to p and to DIR/pids. Its output is appended to DIR/logs/NAME.log. It begins only when it is in
 * DIR/pids: on a full disk, nothing runs that no later 'up' or 'down' knows. */
int process_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const char *const *argv, struct error *err);
bool process_alive(pid_t pid);
/* Whether the process is known to be in another network namespace, where the same addresses mean other sockets. */
bool process_is_in_other_network(pid_t pid);
/* Calls fn with the command line of each process on this machine, whose words end with NULs, until it returns false. */
void processes_each_command(bool (*fn)(void *ctx, pid_t pid, struct str command_line), void *ctx);

#endif
