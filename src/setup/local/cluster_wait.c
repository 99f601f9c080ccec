#include "setup/local/cluster_wait.h"

#include "base/arena.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/progress_line.h"
#include "base/str.h"
#include "client/polling.h"
#include "proto/node/network_providers.h"
#include "proto/node/plugin_wait.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"
#include "setup/local/cluster_status.h"

#include <stdio.h>
#include <sys/statvfs.h>

enum {
    DISK_FULL_BYTES = 1 << 20,
    MASTERS_PATIENCE_S = 30, /* This time starts again whenever a master is seen to be loading. */
    MASTERS_LIMIT_MINUTES = 30,
    LOADING_NOTE_MS = 10 * 1000,
    MASTERS_PAUSE_MS = 50,
};

/* Returns a hint for error messages if the disk is full, because a master cannot write that to its own log. */
static const char *disk_note(const struct cluster_dir *d)
{
    struct statvfs disk;
    bool full = statvfs(d->path, &disk) == 0 && disk.f_bavail * disk.f_frsize < DISK_FULL_BYTES;
    return full ? " (the disk is full)" : "";
}

/* Reports that a master has exited, and quotes the last line of its log, which gives the reason. */
static void tell_ended(const struct cluster_dir *d, const char *name)
{
    buf_auto struct buf log = BUF_INIT;
    struct str rest = {0}, line, last = {0};
    if (!files_read_all(cluster_file(d, "logs/%s.log", name), &log, NULL)) rest = buf_str(&log);
    while (str_split(&rest, '\n', &line))
        if (line.n) last = line;
    mem_auto char *verify = printable_command("logship verify --dir %s", d->path);
    mem_auto char *replace = printable_command("logship master replace --dir %s %s", d->path, name);
    printf("  %-4s has ended: %.*s\n"
           "       '%s' checks its data. If the data is damaged, replace the master:\n"
           "       %s\n",
           name, STR_ARGS(last), verify, replace);
}

/* Reports masters that exit during startup. The cluster works without a minority of them, but they need the user's
 * attention. */
static void look_for_ended_masters(struct cluster_client *c, const struct processes *p)
{
    enum { MOST_MS = 15000 };
    const struct cluster_dir *d = c->dir;
    uint64_t until_ms = clock_now_ms() + MOST_MS;
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        istr name = cluster_master_name(d, k);
        pid_t pid = processes_find(p, name);
        /* If the master was not started, that has already been reported. */
        if (!pid || !cluster_has_master(d, k)) continue;
        while (process_alive(pid) && !cluster_master_has_started(c, k) && clock_now_ms() < until_ms)
            polling_pause(MASTERS_PAUSE_MS);
        if (!process_alive(pid)) tell_ended(d, name);
    }
}

struct masters_wait {
    uint64_t began_ms, loading_ms, noted_ms;
    uint64_t cpu_ms[CLUSTER_MASTERS_MAX];
    bool has_responded[CLUSTER_MASTERS_MAX];
    unsigned long long revision;
};

/* A master opens its API only after it has loaded its keyframe, so until then its CPU time shows its progress. Later,
 * CPU time proves nothing, because masters that keep electing each other use it too. */
static bool masters_are_loading(struct masters_wait *w, struct cluster_client *c,
                                const struct processes *p, const struct cluster_status *status)
{
    bool is_loading = status->has_backlog && status->revision > w->revision;
    w->revision = status->revision;
    for (unsigned k = 1; k <= c->dir->settings.masters; k++) {
        if (!cluster_has_master(c->dir, k) || w->has_responded[k - 1]) continue;
        uint64_t cpu_ms = process_cpu_ms(processes_find(p, cluster_master_name(c->dir, k)));
        w->has_responded[k - 1] = cluster_master_responds(c, k);
        is_loading |= !w->has_responded[k - 1] && cpu_ms > w->cpu_ms[k - 1];
        w->cpu_ms[k - 1] = cpu_ms;
    }
    return is_loading;
}

/* Returns 0 if it is worth waiting longer. `status` is the last one that any master has given. */
static int masters_check_patience(struct masters_wait *w, struct cluster_client *c,
                                  const struct processes *p, const struct cluster_status *status,
                                  struct error *err)
{
    uint64_t now = clock_now_ms();
    if (masters_are_loading(w, c, p, status)) w->loading_ms = now;
    if (w->loading_ms >= w->noted_ms + LOADING_NOTE_MS) {
        printf("  the masters are still loading their data (%llu s)\n",
               (unsigned long long)(now - w->began_ms) / 1000);
        fflush(stdout);
        w->noted_ms = now;
    }
    bool is_stuck = now - w->loading_ms > MASTERS_PATIENCE_S * 1000ull;
    if (!is_stuck && now - w->began_ms < MASTERS_LIMIT_MINUTES * 60000ull) return 0;
    if (status->problems[0]) printf("  the masters report:%s\n", status->problems);
    const char *why = !is_stuck           ? "did not finish loading their data"
                      : !status->term     ? "did not report their status"
                      : status->leader[0] ? "elected a leader, but did not become ready"
                                          : "elected no leader";
    return error_set(
        err, E_TIMEOUT,
        "the masters %s within %llu s; see %s/logs/m1.log and the other masters' logs%s", why,
        (unsigned long long)(now - w->began_ms) / 1000, c->dir->path, disk_note(c->dir));
}

int cluster_wait_masters(const struct cluster_dir *d, const struct processes *p, struct error *err)
{
    cluster_client_auto struct cluster_client client = {.dir = d};
    struct cluster_status status = {0};
    struct masters_wait w = {0};
    w.began_ms = w.loading_ms = w.noted_ms = clock_now_ms();
    for (;;) {
        if (cluster_status_get(&client, &status) == 0 && status.ready && status.leader[0]) {
            printf("  the API answers, %s leads (term %llu, revision %llu)\n", status.leader,
                   status.term, status.revision);
            if (status.builds[0])
                printf("  the masters run different builds: %s\n"
                       "       Restart them one at a time to complete the upgrade\n",
                       status.builds);
            look_for_ended_masters(&client, p);
            return 0;
        }
        unsigned alive = 0;
        for (unsigned k = 1; k <= d->settings.masters; k++)
            alive += cluster_has_master(d, k) &&
                     process_alive(processes_find(p, cluster_master_name(d, k)));
        if (alive * 2 <= cluster_master_count(d)) {
            look_for_ended_masters(&client, p);
            return error_set(err, E_IO,
                             "too few masters are running to elect a leader; see %s/logs/m1.log "
                             "and the other masters' logs%s",
                             d->path, disk_note(d));
        }
        int rc = masters_check_patience(&w, &client, p, &status, err);
        if (rc) return rc;
        polling_pause(MASTERS_PAUSE_MS);
    }
}

/* --- nodes --- */

struct nodes_wait {
    const struct cluster_dir *d;
    const struct nodes_started *started;
    /* Maps the name of each ready Node to the time of its last heartbeat. */
    struct map ready;
    struct buf missing; /* The names of the first few missing nodes. */
    unsigned count;     /* The number of missing nodes. */
    bool some_may_come; /* Whether the process of any missing node is still running. */
};

/* Records the last heartbeat of each ready Node. The Ready condition alone is not enough, because it stays true for a
 * while after a node was stopped. */
static void see_nodes(struct nodes_wait *w, struct mp list, struct arena *memory)
{
    mp_each(it, mp_get(list, "items")) {
        struct mp conditions = mp_path(it.value, "status.conditions"),
                  ready = condition_find(conditions, STR("Ready"));
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        int64_t *seen = arena_new_of(memory, int64_t);
        if (!mp_is(mp_get(ready, "status"), "True") && !plugin_wait_is_reported(conditions))
            continue;
        *seen = time_parse_s(mp_str(mp_get(ready, "lastHeartbeatTime")));
        map_put(&w->ready, name.p, name.n, seen);
    }
}

static void look_for(struct nodes_wait *w, const char *node, const char *process)
{
    enum { NAMED = 5 };
    const struct processes *p = w->started->processes;
    bool is_new = false;
    for (size_t i = w->started->first; i < p->count; i++)
        is_new |= strcmp(p->items[i].name, process) == 0;
    const int64_t *seen = map_get(&w->ready, node, strlen(node));
    if (seen && (!is_new || *seen >= w->started->at_s)) return;
    if (w->count++ < NAMED) buf_printf(&w->missing, "%s%s", w->missing.len ? ", " : "", node);
    w->some_may_come = w->some_may_come || process_alive(processes_find(p, process));
}

static void look(struct nodes_wait *w, struct cluster_client *c)
{
    buf_auto struct buf list = BUF_INIT, path = BUF_INIT;
    struct arena *memory = arena_new();
    w->ready = (struct map){0};
    w->count = 0;
    w->some_may_come = false;
    buf_clear(&w->missing);
    awaited_nodes_put_path(&w->d->settings, &path);
    if (!cluster_get(c, path.data, &list)) see_nodes(w, mp_read_buf(&list), memory);
    for (unsigned k = 1; k <= w->d->settings.nodes; k++) {
        istr name = istr_printf("n%u", k);
        look_for(w, name, name);
    }
    for (unsigned i = 0; i < w->d->settings.sim_nodes && i < AWAITED_SIMULATED_MAX; i++)
        look_for(w, istr_printf("sim-%u", i), "sim");
    map_free(&w->ready);
    arena_free(memory);
}

void cluster_wait_nodes(const struct cluster_dir *d, const struct nodes_started *started)
{
    enum { MOST_MS = 30000, PAUSE_MS = 50 };
    cluster_client_auto struct cluster_client client = {.dir = d};
    struct nodes_wait w = {.d = d, .started = started};
    uint64_t began = clock_now_ms();
    if (!d->settings.nodes && !d->settings.sim_nodes) return;
    PROGRESS_LINE(step, "Waiting for the nodes");
    for (uint64_t from = began;; from = clock_now_ms()) {
        look(&w, &client);
        uint64_t now = clock_now_ms(), pause = now - from > PAUSE_MS ? now - from : PAUSE_MS;
        if (!w.count || !w.some_may_come || now + pause > began + MOST_MS) break;
        polling_pause(pause);
    }
    progress_line_end(&step);
    if (d->settings.sim_nodes > AWAITED_SIMULATED_MAX)
        printf("  the other simulated nodes, up to sim-%llu, are joining in the background\n",
               d->settings.sim_nodes - 1);
    if (w.count)
        printf("  nodes that have not joined%s: %s%s; see the logs in %s/logs\n",
               w.some_may_come ? " within 30 s, but still trying" : "", w.missing.data,
               w.count > 5 ? ", ..." : "", d->path);
    buf_free(&w.missing);
}

void awaited_nodes_put_path(const struct cluster_settings *s, struct buf *out)
{
    buf_puts(out, "/api/v1/nodes");
    if (s->sim_nodes <= AWAITED_SIMULATED_MAX) return;
    buf_puts(out, "?labelSelector=kubernetes.io/hostname%20in%20(sim-0");
    for (unsigned i = 1; i < AWAITED_SIMULATED_MAX; i++) buf_printf(out, ",sim-%u", i);
    for (unsigned k = 1; k <= s->nodes; k++) buf_printf(out, ",n%u", k);
    buf_putc(out, ')');
}
