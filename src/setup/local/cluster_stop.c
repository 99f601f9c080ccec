#include "setup/local/cluster_stop.h"

#include "base/files.h"
#include "client/polling.h"
#include "node/node.h"
#include "setup/local/processes.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { STOP_PATIENCE_MS = 10000, REQUESTS_PATIENCE_MS = 500 };

static bool ends_in_time(pid_t pid, unsigned patience_ms)
{
    for (struct polling p = polling_start(patience_ms, 20); polling_next(&p);)
        if (!process_alive(pid)) return true;
    return false;
}

static void stop_wait(const struct process *p)
{
    /* After SIGTERM, a master waits for its running requests. Those may need other masters that are also stopping, so
     * SIGINT cuts the wait short. */
    if (p->name[0] == 'm' && !ends_in_time(p->pid, REQUESTS_PATIENCE_MS)) kill(p->pid, SIGINT);
    bool stopped = ends_in_time(p->pid, STOP_PATIENCE_MS);
    /* The killed process holds its locks until it has exited. */
    if (!stopped && kill(p->pid, SIGKILL) == 0) ends_in_time(p->pid, STOP_PATIENCE_MS);
    printf("  %-4s %s\n", p->name, stopped ? "stopped" : "killed");
}

void cluster_stop_one(const struct cluster_dir *d, const char *name)
{
    processes_auto struct processes p = processes_read(d);
    for (size_t i = 0; i < p.count; i++) {
        if (strcmp(p.items[i].name, name) != 0) continue;
        kill(p.items[i].pid, SIGTERM);
        stop_wait(&p.items[i]);
        p.items[i] = p.items[--p.count];
        processes_write(d, &p, NULL);
        break;
    }
}

/* Containers keep running when their agent stops, so they must be removed when the whole cluster is stopped. The loop
 * continues past the current number of nodes, because the cluster may once have had more. */
static void stop_containers(const struct cluster_dir *d)
{
    for (unsigned k = 1;; k++) {
        struct error err = {0};
        istr path = cluster_file(d, "n%u", k);
        if (!files_exists(path) && k > d->settings.nodes) return;
        if (files_exists(path) && node_wipe(path, &err))
            fprintf(stderr, "logship down: %s: %s\n", path, err.text);
    }
}

void cluster_stop(const struct cluster_dir *d, bool leave_containers)
{
    processes_auto struct processes p = processes_read(d);
    for (size_t i = p.count; i-- > 0;) kill(p.items[i].pid, SIGTERM);
    for (size_t i = p.count; i-- > 0;) stop_wait(&p.items[i]);
    processes_write(d, &(struct processes){0}, NULL);
    if (!leave_containers) stop_containers(d);
}
