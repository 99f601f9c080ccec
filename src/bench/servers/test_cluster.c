#include "bench/servers/test_cluster.h"

#include "base/files.h"
#include "base/mem.h"
#include "bench/servers/children.h"
#include "bench/servers/directory.h"
#include "node/host/paths.h"
#include "setup/local/cluster_start.h"
#include "setup/local/cluster_status.h"
#include "setup/local/ports.h"

#include <fts.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *logship_program(const struct test_cluster *c)
{
    return c->choice->program ? c->choice->program : "/proc/self/exe";
}

static int connect_to_dir(struct test_cluster *c, const char *dir, struct error *err)
{
    int rc = cluster_dir_open(&c->logship, dir, NULL, err);
    if (rc) return rc;
    if (!(c->target.tls = cluster_admin_tls(&c->logship, err))) return err->code;
    bench_find_masters(&c->logship, &c->target);
    if (c->target.control_plane.pids[0]) return 0;
    return error_set(err, E_NOTFOUND, "%s has no running leader; start it with 'logship up'", dir);
}

static int start_logship(struct test_cluster *c, struct error *err)
{
    const struct cluster_choice *choice = c->choice;
    mem_auto char *log = mem_printf("%s/up.log", c->dir), *dir = mem_printf("%s/cluster", c->dir);
    mem_auto char *port =
        mem_printf("%llu", choice->port ? choice->port : ports_find_free((unsigned)getpid()));
    const char *strategy = passed_options_get(&choice->passed, "scoring-strategy");
    /* The load can starve the leader of CPU time, which must not trigger an election. The nodes have no kubelets, so
     * they may stay silent for a week. */
    const char *const argv[] = {"logship",
                                "up",
                                "--detach",
                                "--dir",
                                dir,
                                "--api-port",
                                port,
                                "--runtime=sim",
                                "--nodes=0",
                                "--election-ms=10000",
                                "--node-grace-ms=604800000",
                                strategy ? "--scoring-strategy" : NULL,
                                strategy,
                                NULL};
    int rc = child_run(logship_program(c), argv, log, err);
    return rc ? rc : connect_to_dir(c, dir, err);
}

static int connect_to_kubeconfig(struct test_cluster *c, const struct access_options *options,
                                 struct error *err)
{
    struct kube_access access = {0};
    struct server_url url;
    c->files = kubeconfig_new();
    int rc = access_find(options, c->files, &access, err);
    if (!rc) rc = server_url_parse(access.server, &url, err);
    if (!rc) rc = credentials_load(&access, url.secure, &c->credentials, err);
    if (rc) return rc;
    if (url.prefix[0])
        return error_set(err, E_INVALID, "%s: a path in the address is not supported here",
                         access.server);
    c->target.address = mem_strdup(url.address);
    c->target.tls = c->credentials.tls;
    c->target.tls_name = access.tls_server_name;
    if (c->credentials.headers.len) c->target.credentials = c->credentials.headers.data;
    const char *names = c->choice->processes;
    if (!names || control_plane_add_named(&c->target.control_plane, names)) return 0;
    return error_set(err, E_NOTFOUND, "--processes %s: not all of them run on this machine", names);
}

static int start_kubernetes(struct test_cluster *c, bool controllers, struct error *err)
{
    mem_auto char *kubeconfig = mem_printf("%s/kubeconfig", c->dir);
    int rc = kubernetes_start_api(&c->kubernetes, c->dir, err);
    if (!rc) rc = connect_to_kubeconfig(c, &(struct access_options){.kubeconfig = kubeconfig}, err);
    if (!rc) rc = kubernetes_start_rest(&c->kubernetes, &c->target, controllers, err);
    return rc;
}

int test_cluster_open(struct test_cluster *c, struct cluster_choice *choice, bool controllers,
                      struct error *err)
{
    *c = (struct test_cluster){.choice = choice, .target = {.credentials = ""}};
    if (choice->source == CLUSTER_IN_DIR) return connect_to_dir(c, choice->dir, err);
    if (choice->source == CLUSTER_IN_KUBECONFIG)
        return connect_to_kubeconfig(c, &choice->access, err);
    int rc = bench_directory_create(&c->dir, err);
    if (rc) return rc;
    c->temporary = true;
    return choice->source == CLUSTER_NEW_LOGSHIP ? start_logship(c, err)
                                                 : start_kubernetes(c, controllers, err);
}

/* The data is thrown away, so the masters are killed. `logship down` finds them if the cluster has not come up. */
static bool stop_logship(struct test_cluster *c)
{
    mem_auto char *log = mem_printf("%s/up.log", c->dir), *dir = mem_printf("%s/cluster", c->dir);
    mem_auto char *pids = mem_printf("%s/pids", dir);
    const char *const argv[] = {"logship", "down", "--dir", dir, NULL};
    struct error err = {0};
    struct processes running = {0};
    if (c->logship.path) processes_read(&c->logship, &running);
    for (size_t i = 0; i < running.count; i++) kill(running.items[i].pid, SIGKILL);
    processes_free(&running);
    if (!files_exists(pids) || !child_run(logship_program(c), argv, log, &err)) return true;
    fprintf(stderr, "logship bench: %s; the cluster remains in %s\n", err.text, dir);
    return false;
}

void test_cluster_close(struct test_cluster *c)
{
    for (size_t i = 0; i < c->simulator_count; i++) child_kill(c->simulators[i]);
    kubernetes_stop(&c->kubernetes);
    if (c->temporary && (c->choice->source != CLUSTER_NEW_LOGSHIP || stop_logship(c)))
        path_remove_tree(c->dir);
    credentials_free(&c->credentials);
    if (c->files) kubeconfig_free(c->files);
    mem_free(c->target.address);
    mem_free(c->logship.path);
    mem_free(c->dir);
}

bool test_cluster_can_simulate(const struct test_cluster *c)
{
    return c->choice->source == CLUSTER_NEW_LOGSHIP && c->simulator_count < SIMULATORS_MAX;
}

int test_cluster_simulate(struct test_cluster *c, struct str nodes, struct error *err)
{
    mem_auto char *list = mem_printf("%s/nodes-%zu.json", c->dir, c->simulator_count);
    mem_auto char *log = mem_printf("%s/simnodes.log", c->dir);
    static struct arg_list a; /* Its strings live until the process exits. */
    size_t first = a.words.count;
    arg_list_add(&a, "logship", "simnodes");
    arg_list_add(&a, "--like", list);
    cluster_join_options(&c->logship, &a);
    int rc = files_replace(list, nodes.p, nodes.n, 0600, false, err);
    if (!rc)
        rc = child_start(logship_program(c), a.words.items + first, log,
                         &c->simulators[c->simulator_count], err);
    c->simulator_count += !rc;
    return rc;
}

static double directory_mb(char *path)
{
    char *const roots[] = {path, NULL};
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
        mem_auto char *dir = cluster_file(d, "m%llu", cluster_master(d, k));
        if (cluster_has_master(d, k)) total += directory_mb(dir);
    }
    return total / cluster_master_count(d);
}

struct cluster_usage test_cluster_usage(const struct test_cluster *c)
{
    const struct control_plane *servers = &c->target.control_plane;
    struct cost cost = control_plane_cost(servers);
    bool masters = c->logship.path != NULL;
    return (struct cluster_usage){.cpu_s = cost.first_cpu_s + cost.other_cpu_s,
                                  .memory_mb = (cost.first_mb + cost.other_mb) /
                                               (masters ? (double)servers->count : 1),
                                  .disk_mb = masters ? masters_disk_mb(&c->logship) : 0};
}
