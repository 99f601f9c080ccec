#include "bench/servers/test_cluster.h"

#include "base/files.h"
#include "base/mem.h"
#include "bench/measure/latencies.h"
#include "bench/servers/children.h"
#include "client/polling.h"
#include "node/host/paths.h"
#include "setup/local/cluster_status.h"
#include "setup/local/ports.h"
#include "terminal/print.h"

#include <fts.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

static bool is_in_memory(const char *path)
{
    struct statfs fs;
    return !statfs(path, &fs) && (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC);
}

/* Without $TMPDIR, the data goes to /tmp, or to /var/tmp if /tmp is in memory, where syncs would cost nothing. */
static const char *parent_directory(void)
{
    const char *chosen = getenv("TMPDIR");
    if (chosen && *chosen) return chosen;
    return is_in_memory("/tmp") && !access("/var/tmp", W_OK) ? "/var/tmp" : "/tmp";
}

bool bench_directory_is_in_memory(void)
{
    return is_in_memory(parent_directory());
}

#define BENCH_AGENT "logship-bench"

enum { LEADER_WAIT_MS = 30 * 1000, LEADER_POLL_MS = 200 };

/* Finds the masters' processes, and returns the leader's slot, or 0 if there is no leader. */
static unsigned find_masters(const struct cluster_dir *d, struct control_plane *out)
{
    cluster_client_auto struct cluster_client client = {.dir = d};
    struct cluster_status status = {0};
    unsigned leader = 0;
    bool responds = !cluster_status_get(&client, &status);
    processes_auto struct processes running = processes_read(d);
    out->count = 0;
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        mem_auto char *name = mem_printf("m%llu", cluster_master(d, k));
        pid_t pid = processes_find(&running, name);
        if (pid) out->pids[out->count++] = pid;
        if (!pid || !responds || strcmp(name, status.leader) != 0) continue;
        out->pids[out->count - 1] = out->pids[0];
        out->pids[0] = pid;
        leader = k;
    }
    return leader;
}

static int connect_to_dir(struct test_cluster *c, const char *dir, struct error *err)
{
    int rc = cluster_dir_open(&c->logship, dir, NULL, err);
    if (rc) return rc;
    struct tls_config *tls = cluster_admin_tls(&c->logship, err);
    if (!tls) return err->code;
    for (struct polling p = polling_start(LEADER_WAIT_MS, LEADER_POLL_MS); polling_next(&p);) {
        unsigned leader = find_masters(&c->logship, &c->control_plane);
        c->store_count = c->control_plane.count;
        c->leader_address = leader ? cluster_api_address(&c->logship, leader) : NULL;
        if (leader) return session_open_at(c->leader_address, tls, BENCH_AGENT, &c->session, err);
        if (!c->control_plane.count || bench_interrupts) break;
    }
    return error_set(err, E_NOTFOUND, "%s has no running leader; start it with 'logship up'", dir);
}

static int start_logship(struct test_cluster *c, struct error *err)
{
    const struct cluster_choice *choice = c->choice;
    mem_auto char *log = mem_printf("%s/up.log", c->dir), *dir = mem_printf("%s/cluster", c->dir);
    mem_auto char *port =
        mem_printf("%llu", choice->port ? choice->port : ports_find_free((unsigned)getpid()));
    const struct initial_nodes *nodes = choice->nodes;
    const struct scheduler_choice *scheduler = &choice->scheduler;
    mem_auto char *count = mem_printf("%llu", nodes && !nodes->shapes.count ? nodes->count : 0);
    mem_auto char *delay = nodes && nodes->start_ms ? mem_printf("%llu", nodes->start_ms) : NULL;
    const char *const options[][2] = {
        {"logship", "up"},
        {"--dir", dir},
        {"--api-port", port},
        {"--runtime", "sim"},
        {"--nodes", "0"},
        {"--sim-nodes", count},
        {"--sim-delay-ms", delay},
        /* The load can starve the leader of CPU time, which must not trigger an election. */
        {"--election-ms", "10000"},
        /* Node objects have no kubelets, so they may stay silent for a week. */
        {"--node-grace-ms", nodes ? NULL : "604800000"},
        {"--scoring-strategy", scheduler->text
                                   ? scheduler->strategy
                                   : passed_options_get(&choice->passed, "scoring-strategy")},
        {"--masters", choice->has_one_master ? "1" : NULL},
        {"--controllers", scheduler->type == SCHEDULER_BUILT_IN ? NULL : "*,-scheduler"},
        /* Other schedulers expect an API that answers exactly as Kubernetes does. */
        {"--legacy-behavior", scheduler->text ? "disabled" : NULL},
    };
    struct arg_list a = {0};
    for (size_t i = 0; i < COUNT_OF(options); i++)
        if (options[i][1]) arg_list_add(&a, options[i][0], options[i][1]);
    arg_list_add(&a, "--detach", NULL);
    int rc = child_run(cluster_choice_program(choice), a.words.items, log, c->flushes, err);
    mem_free(a.words.items);
    return rc ? rc : connect_to_dir(c, dir, err);
}

static int connect_to_kubeconfig(struct test_cluster *c, const struct access_options *options,
                                 struct error *err)
{
    /* A benchmark changes only its own objects, and has to outlast the loss of a master. */
    struct access_options access = *options;
    access.writes_to_any_master = true;
    int rc = session_open(&access, BENCH_AGENT, &c->session, err);
    if (rc) return rc;
    const char *names = c->choice->processes;
    if (!names || control_plane_add_named(&c->control_plane, names)) return 0;
    return error_set(err, E_NOTFOUND,
                     "--processes %s: not all of these programs are running on this machine",
                     names);
}

static int start_kubernetes(struct test_cluster *c, unsigned controllers, struct error *err)
{
    mem_auto char *kubeconfig = mem_printf("%s/kubeconfig", c->dir);
    const struct access_options access = {.kubeconfig = kubeconfig, .proxy = ACCESS_PROXY_IGNORED};
    c->kubernetes = (struct kubernetes){
        .controllers = controllers, .scoring = c->choice->scoring, .flushes = c->flushes};
    c->store_count = 1;
    int rc = kubernetes_start(&c->kubernetes, c->dir, &c->control_plane, err);
    return rc ? rc : connect_to_kubeconfig(c, &access, err);
}

int test_cluster_open(struct test_cluster *c, struct cluster_choice *choice, unsigned controllers,
                      struct error *err)
{
    *c = (struct test_cluster){.choice = choice};
    if (choice->source == CLUSTER_IN_DIR) return connect_to_dir(c, choice->dir, err);
    if (choice->source == CLUSTER_IN_KUBECONFIG)
        return connect_to_kubeconfig(c, &choice->access, err);
    c->dir = mem_printf("%s/logship-bench-XXXXXX", parent_directory());
    if (!mkdtemp(c->dir)) return files_errno(err, "create a directory in", parent_directory());
    c->temporary = true;
    if (choice->counts_flushes) c->flushes = flush_counter_new();
    uint64_t start_ns = uv_hrtime();
    int rc = choice->source == CLUSTER_NEW_LOGSHIP ? start_logship(c, err)
                                                   : start_kubernetes(c, controllers, err);
    c->start_s = bench_seconds_since(start_ns);
    return rc;
}

/* A build that records a profile writes it only when it stops cleanly. */
#ifdef LOGSHIP_RECORDS_PROFILE
enum { STOP_SIGNAL = SIGTERM };
#else
enum { STOP_SIGNAL = SIGKILL };
#endif

/* The data is thrown away, so the masters are killed. `logship down` finds them if the cluster has not come up. */
static bool stop_logship(struct test_cluster *c)
{
    mem_auto char *log = mem_printf("%s/up.log", c->dir), *dir = mem_printf("%s/cluster", c->dir);
    mem_auto char *pids = mem_printf("%s/pids", dir);
    const char *const argv[] = {"logship", "down", "--dir", dir, NULL};
    struct error err = {0};
    struct processes running = {0};
    if (c->logship.path) running = processes_read(&c->logship);
    for (size_t i = 0; i < running.count; i++) kill(running.items[i].pid, STOP_SIGNAL);
    processes_free(&running);
    if (!files_exists(pids) || !child_run(cluster_choice_program(c->choice), argv, log, NULL, &err))
        return true;
    fprintf(stderr, "logship bench: %s; the cluster remains in %s\n", err.text, dir);
    return false;
}

void test_cluster_close(struct test_cluster *c)
{
    for (size_t i = 0; i < c->simulator_count; i++) child_kill(c->simulators[i]);
    child_kill(c->scheduler);
    kubernetes_stop(&c->kubernetes);
    session_close(c->session);
    bool stopped = c->temporary && (c->choice->source != CLUSTER_NEW_LOGSHIP || stop_logship(c));
    if (stopped && c->keeps_files)
        print_line(stderr, "the files and logs of the cluster are kept in %s", c->dir);
    else if (stopped)
        path_remove_tree(c->dir);
    flush_counter_free(c->flushes);
    mem_free(c->simulators);
    mem_free(c->scheduler_log);
    mem_free(c->logship.path);
    mem_free(c->dir);
}

struct api_options test_cluster_api_options(struct test_cluster *c)
{
    return (struct api_options){.session = c->session,
                                .agent = BENCH_AGENT,
                                .interrupts = &bench_interrupts,
                                .check = test_cluster_check_scheduler,
                                .check_ctx = c};
}

int test_clusters_alternate(struct cluster_choice *sides, size_t side_count, size_t rounds,
                            int (*run)(void *ctx, struct test_cluster *c, size_t slot,
                                       struct error *err),
                            void *ctx, struct error *err)
{
    int rc = 0;
    bench_catch_interrupts();
    for (size_t i = 0; !rc && i < side_count * rounds; i++) {
        size_t side = i % side_count, round = i / side_count;
        struct test_cluster cluster;
        if (sides[side].has_failed) continue;
        if (side_count > 1 || rounds > 1)
            print_line(stderr, "round %zu of %zu, %s", round + 1, rounds, sides[side].title);
        rc = test_cluster_open(&cluster, &sides[side], 0, err);
        cluster.round = (unsigned)round;
        if (!rc) rc = run(ctx, &cluster, side * rounds + round, err);
        cluster.keeps_files = rc && sides[side].nodes && !bench_interrupts;
        test_cluster_close(&cluster);
    }
    return rc;
}

static double directory_mb(const char *path)
{
    char *const roots[] = {(char *)path, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    double bytes = 0;
    for (const FTSENT *entry; walk && (entry = fts_read(walk));)
        if (entry->fts_info == FTS_F) bytes += (double)entry->fts_statp->st_blocks * 512;
    if (walk) fts_close(walk);
    return bytes / (1 << 20);
}

static double masters_disk_mb(const struct cluster_dir *d)
{
    double total = 0;
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        istr dir = cluster_file(d, "m%llu", cluster_master(d, k));
        if (cluster_has_master(d, k)) total += directory_mb(dir);
    }
    return total / cluster_master_count(d);
}

struct cluster_usage test_cluster_usage(const struct test_cluster *c)
{
    const struct control_plane *servers = &c->control_plane;
    struct cost cost = control_plane_cost(servers);
    bool masters = c->logship.path != NULL;
    return (struct cluster_usage){.cpu_s = cost.first_cpu_s + cost.other_cpu_s,
                                  .memory_mb = (cost.first_mb + cost.other_mb) /
                                               (masters ? (double)servers->count : 1),
                                  .disk_mb = masters ? masters_disk_mb(&c->logship) : 0,
                                  .scheduler = test_cluster_scheduler_usage(c)};
}
