/* Starts the processes of a local cluster in the background, and finds them again through the file DIR/pids. */
#pragma once

#include "base/str.h"
#include "setup/local/cluster_dir.h"

#include <sys/types.h>

struct process {
    char name[32];
    pid_t pid;
};
struct processes {
    struct process *items;
    size_t count;
};
/* Reads the processes in DIR/pids that are alive and still belong to this cluster. */
struct processes processes_read(const struct cluster_dir *d);
int processes_write(const struct cluster_dir *d, const struct processes *p, struct error *err);
/* Returns 0 if the process is not running. */
pid_t processes_find(const struct processes *p, const char *name);
void processes_free(struct processes *p);
#define processes_auto __attribute__((cleanup(processes_free)))

/* Runs this program in a new session, and adds the process to `p` and to DIR/pids. `argv` is NULL-terminated, and
 * argv[0] is the subcommand. The output is appended to DIR/logs/NAME.log.
 *
 * The process waits until it is recorded in DIR/pids. So even on a full disk, no process runs that a later `logship up`
 * or `logship down` cannot find. */
int process_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const char *const *argv, struct error *err);
bool process_alive(pid_t pid);
/* Returns the CPU time that the process has used, or 0 if that is unknown. */
uint64_t process_cpu_ms(pid_t pid);
/* Returns whether the process is known to be in another network namespace, where the same address refers to a different
 * socket. */
bool process_is_in_other_network(pid_t pid);
/* Calls `fn` with the command line of each process on this machine, until `fn` returns false. Each argument in the
 * command line ends with a NUL. */
void processes_each_command(bool (*fn)(void *ctx, pid_t pid, struct str command_line), void *ctx);
