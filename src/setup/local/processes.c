#include "setup/local/processes.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "client/polling.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Returns whether the process has exited but has not been reaped. In a container whose init process never reaps, it
 * stays a zombie forever. The thread count matters because the state is Z as soon as the main thread exits, while
 * files, locks and ports are released only after the last thread. */
static bool process_is_zombie(pid_t pid)
{
    mem_auto char *path = mem_printf("/proc/%d/status", (int)pid);
    buf_auto struct buf text = BUF_INIT;
    if (files_read_all(path, &text, NULL)) return false;
    return strstr(text.data, "\nState:\tZ") && strstr(text.data, "\nThreads:\t1\n");
}

bool process_alive(pid_t pid)
{
    waitpid(pid, NULL, WNOHANG); /* This reaps the process if it is our child. */
    return pid > 0 && kill(pid, 0) == 0 && !process_is_zombie(pid);
}

uint64_t process_cpu_ms(pid_t pid)
{
    clockid_t clock;
    return pid > 0 && !clock_getcpuclockid(pid, &clock) ? (uint64_t)clock_read_us(clock) / 1000 : 0;
}

/* Reads the command line of a process. It retries because the command line is empty for a few milliseconds during
 * exec. */
static void process_command(pid_t pid, struct buf *line)
{
    mem_auto char *path = mem_printf("/proc/%d/cmdline", (int)pid);
    for (struct polling p = polling_start(1000, 1); polling_next(&p) && process_alive(pid);)
        if (files_read_all(path, line, NULL) || line->len) return;
}

bool process_is_in_other_network(pid_t pid)
{
    mem_auto char *path = mem_printf("/proc/%d/ns/net", (int)pid);
    struct stat own, other;
    return stat("/proc/self/ns/net", &own) == 0 && stat(path, &other) == 0 &&
           own.st_ino != other.st_ino;
}

void processes_each_command(bool (*fn)(void *ctx, pid_t pid, struct str command_line), void *ctx)
{
    DIR *all = opendir("/proc");
    struct dirent *entry;
    bool more = true;
    while (all && more && (entry = readdir(all))) {
        buf_auto struct buf line = BUF_INIT;
        mem_auto char *path = mem_printf("/proc/%s/cmdline", entry->d_name);
        if (entry->d_name[0] < '1' || entry->d_name[0] > '9') continue;
        if (!files_read_all(path, &line, NULL) && line.len)
            more = fn(ctx, (pid_t)atoi(entry->d_name), buf_str(&line));
    }
    if (all) closedir(all);
}

/* The PID may have been reused by another program. A process of this cluster has the cluster's directory on its command
 * line. */
static bool process_is_ours(const struct cluster_dir *d, pid_t pid)
{
    buf_auto struct buf line = BUF_INIT;
    process_command(pid, &line);
    return line.len && memmem(line.data, line.len, d->path, strlen(d->path)) && process_alive(pid);
}

static void processes_add(struct processes *p, const char *name, pid_t pid)
{
    p->items = mem_resize(p->items, (p->count + 1) * sizeof *p->items);
    struct process *item = &p->items[p->count++];
    snprintf(item->name, sizeof item->name, "%s", name);
    item->pid = pid;
}

struct processes processes_read(const struct cluster_dir *d)
{
    struct processes found = {0};
    buf_auto struct buf text = BUF_INIT;
    if (files_read_all(cluster_file(d, "pids"), &text, NULL)) return found;
    struct str rest = {text.data, text.len}, line;
    while (str_split(&rest, '\n', &line)) {
        struct str name;
        uint64_t pid;
        if (!str_split(&line, ' ', &name) || !str_to_u64(line, &pid)) continue;
        mem_auto char *z = mem_strndup(name.p, name.n);
        if (process_is_ours(d, (pid_t)pid)) processes_add(&found, z, (pid_t)pid);
    }
    return found;
}

int processes_write(const struct cluster_dir *d, const struct processes *p, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < p->count; i++)
        buf_printf(&text, "%s %d\n", p->items[i].name, (int)p->items[i].pid);
    return files_replace(cluster_file(d, "pids"), text.data ? text.data : "", text.len, 0644, true,
                         err);
}

pid_t processes_find(const struct processes *p, const char *name)
{
    for (size_t i = 0; i < p->count; i++)
        if (strcmp(p->items[i].name, name) == 0) return p->items[i].pid;
    return 0;
}

void processes_free(struct processes *p)
{
    mem_free(p->items);
    *p = (struct processes){0};
}

/* Runs in the child. Before the exec, it waits for a byte from the parent, which confirms that the process is in
 * DIR/pids. */
static void process_become(const char *dir, const char *const *argv, int go, int out)
{
    char byte;
    if (read(go, &byte, 1) != 1) _exit(125);
    close(go);
    setsid();
    if (chdir(dir) != 0) _exit(126);
    int null = open("/dev/null", O_RDONLY);
    dup2(null, 0);
    dup2(out, 1);
    dup2(out, 2);
    execv("/proc/self/exe", (char *const *)argv);
    _exit(127);
}

static pid_t process_fork(const struct cluster_dir *d, const char *const *argv, int out, int *go)
{
    int ends[2];
    size_t n = 0;
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    while (argv[n]) n++;
    const char **full = mem_alloc((n + 2) * sizeof *full);
    full[0] = "logship";
    memcpy(full + 1, argv, (n + 1) * sizeof *full);
    pid_t pid = fork();
    if (pid == 0) {
        close(ends[1]);
        process_become(d->path, full, ends[0], out);
    }
    close(ends[0]);
    mem_free(full);
    *go = ends[1];
    return pid;
}

int process_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const char *const *argv, struct error *err)
{
    istr log = cluster_file(d, "logs/%s.log", name);
    int out = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644), go = -1;
    if (out < 0) return files_errno(err, "open", log);
    pid_t pid = process_fork(d, argv, out, &go);
    int rc = 0;
    if (pid < 0) rc = error_set(err, E_IO, "%s", strerror(errno));
    if (!rc) {
        processes_add(p, name, pid);
        rc = processes_write(d, p, err);
    }
    if (!rc && write(go, "", 1) != 1) rc = error_set(err, E_IO, "%s", strerror(errno));
    if (go >= 0) close(go);
    close(out);
    if (!rc) return 0;
    if (pid > 0) {
        waitpid(pid, NULL, 0);
        p->count--;
    }
    return error_wrap(err, rc, "%s was not started", name);
}
