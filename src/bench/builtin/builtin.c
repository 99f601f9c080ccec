/* Provides the cluster for a benchmark, by starting a new one or connecting to one that is already running. */
#include "base/buf.h"
#include "base/clock.h"
#include "base/mem.h"
#include "bench/servers/directory.h"
#include "bench/servers/node_shape.h"
#include "client/credentials.h"
#include "client/session.h"
#include "net/http_client/http_client.h"
#include "node/host/paths.h"
#include "setup/local/cluster_status.h"
#include "setup/local/processes.h"
#include "terminal/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Runs the selected logship binary with these arguments, waits for it, and returns its exit status. */
static int run_logship(const struct bench_request *b, const char *const *words)
{
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(2, 1); /* Keep its progress output out of the results on stdout. */
        execv(b->program ? b->program : "/proc/self/exe", (char *const *)words);
        _exit(127);
    }
    int status = -1;
    waitpid(pid, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

static int bench_up(const struct bench_request *b, const char *dir, struct error *err)
{
    struct arg_list a = {0};
    arg_list_add(&a, "logship", "up");
    arg_list_add(&a, "--dir", dir);
    arg_list_add(&a, "--nodes", "0");
    arg_list_add(&a, "--runtime", "sim");
    arg_list_add(&a, "--sim-nodes", mem_printf("%llu", b->shapes.count ? 0 : b->nodes));
    arg_list_add_number(&a, "--sim-delay-ms", b->sim_delay);
    arg_list_add_number(&a, "--api-port", b->port);
    /* The load can starve the leader of CPU time, and that must not trigger an election. */
    arg_list_add(&a, "--election-ms", "10000");
    arg_list_add(&a, "--detach", NULL);
    passed_options_put_args(&b->passed, &a);
    if (run_logship(b, a.words.items))
        return error_set(err, E_IO, "the cluster did not start; see the messages above");
    return bench_start_nodes(b, dir, err);
}

/* Fetches one page of the node list, starting at the continue token `from`. */
static bool list_nodes(const char *address, struct tls_config *tls, const char *from,
                       struct buf *out)
{
    mem_auto char *path = mem_printf("/api/v1/nodes?limit=50000&continue=%s", from);
    buf_clear(out);
    return http_fetch(address, tls, "GET", path, NULL, NULL, 0, 10000, out, NULL) == 200;
}

static unsigned long long known_nodes(const char *address, struct tls_config *tls)
{
    static const char mark[] = "etcd_object_counts{resource=\"nodes\"} ";
    buf_auto struct buf body = BUF_INIT;
    if (http_fetch(address, tls, "GET", "/metrics", NULL, NULL, 0, 10000, &body, NULL) != 200)
        return 0;
    const char *at = strstr(body.data, mark);
    return at ? strtoull(at + sizeof mark - 1, NULL, 10) : 0;
}

static unsigned long long ready_nodes(const char *address, struct tls_config *tls)
{
    static const char mark[] = "\"reason\":\"KubeletReady\"", more[] = "\"continue\":\"";
    buf_auto struct buf body = BUF_INIT;
    mem_auto char *from = mem_strdup("");
    unsigned long long n = 0;
    while (from && list_nodes(address, tls, from, &body)) {
        for (char *p = body.data; (p = strstr(p, mark)); p += sizeof mark - 1) n++;
        const char *at = strstr(body.data, more);
        mem_free(from);
        from = at ? mem_strndup(at + sizeof more - 1, strcspn(at + sizeof more - 1, "\"")) : NULL;
        if (from && !*from) break;
    }
    return n;
}

static int bench_wait_nodes(const struct bench_request *b, const char *address,
                            struct tls_config *tls, struct error *err)
{
    unsigned long long ready = 0, limit_s = 120 + b->nodes / 500;
    for (time_t end = clock_wall_s() + (time_t)limit_s; clock_wall_s() < end;) {
        /* Check the node count in the metrics first, because listing thousands of nodes takes many megabytes and the
         * masters are still busy registering them. */
        unsigned long long known = known_nodes(address, tls);
        ready = known < b->nodes ? 0 : ready_nodes(address, tls);
        fprintf(stderr, "\r  %llu of %llu nodes %s", ready ? ready : known, b->nodes,
                ready ? "ready " : "joined");
        if (ready >= b->nodes) break;
        nanosleep(&(struct timespec){0, 500000000}, NULL);
    }
    fputc('\n', stderr);
    if (ready >= b->nodes) return 0;
    return error_set(err, E_TIMEOUT, "only %llu of %llu nodes are ready after %llu s", ready,
                     b->nodes, limit_s);
}

void bench_find_masters(const struct cluster_dir *d, struct bench_target *out)
{
    struct control_plane *all = &out->control_plane;
    struct cluster_status status = {0};
    struct processes p;
    cluster_client_auto struct cluster_client client = {.dir = d};
    cluster_status_get(&client, &status);
    processes_read(d, &p);
    unsigned k = status.leader[0] == 'm' ? (unsigned)strtoul(status.leader + 1, NULL, 10) : 1;
    out->address = cluster_api_address(d, k);
    all->pids[all->count++] = processes_find(&p, status.leader);
    for (unsigned i = 1; i <= d->settings.masters; i++) {
        mem_auto char *name = mem_printf("m%llu", cluster_master(d, i));
        pid_t pid = processes_find(&p, name);
        if (pid && pid != all->pids[0]) all->pids[all->count++] = pid;
    }
    processes_free(&p);
}

/* Deletes the benchmark's workloads and pods, and waits until the pods are gone. This cleans up after an earlier run
 * and, in an external cluster, also after this one. */
static int remove_pods(const struct access_options *access, struct error *err)
{
    static const char *const paths[] = {
        "/apis/apps/v1/namespaces/default/deployments/bench",
        "/apis/apps/v1/namespaces/default/replicasets/bench",
        "/api/v1/namespaces/default/pods?labelSelector=app%3Dbench&gracePeriodSeconds=0"};
    struct session *s;
    session_answer_auto struct session_answer a = {0};
    int rc = session_open(access, "logship-bench", &s, err);
    if (rc) return rc;
    for (size_t i = 0; !rc && i < COUNT_OF(paths); i++)
        rc = session_request(s, &(struct session_call){.method = "DELETE", .path = paths[i]}, &a,
                             err);
    for (int tries = 0; !rc && tries < 600; tries++) {
        const struct session_call list = {
            .method = "GET",
            .path = "/api/v1/namespaces/default/pods?labelSelector=app%3Dbench&limit=1"};
        rc = session_request(s, &list, &a, err);
        if (!rc && a.status != 200) rc = session_refusal(s, &a, NULL, err);
        if (rc || !mp_get(mp_read_buf(&a.packed), "items").count) break;
        nanosleep(&(struct timespec){0, 500000000}, NULL);
    }
    session_close(s);
    return rc;
}

static int bench_drive(const struct bench_request *b, const char *dir, bench_load_fn *load,
                       void *results, struct error *err)
{
    struct cluster_dir d;
    struct bench_target target = {.credentials = ""};
    int rc = cluster_dir_open(&d, dir, NULL, err);
    if (rc) return rc;
    target.tls = cluster_admin_tls(&d, err);
    if (!target.tls) return err->code;
    bench_find_masters(&d, &target);
    if (b->dir && (load == bench_load || load == bench_rollout)) {
        mem_auto char *kubeconfig = mem_printf("%s/kubeconfig", dir);
        rc = remove_pods(&(struct access_options){.kubeconfig = kubeconfig}, err);
    }
    if (!rc) rc = bench_wait_nodes(b, target.address, target.tls, err);
    if (!rc) rc = load(b, &target, results, err);
    mem_free(target.address);
    return rc;
}

/* --- an external cluster, given by a kubeconfig --- */

bool bench_is_external(const struct bench_request *b)
{
    const struct access_options *a = &b->access;
    return a->kubeconfig || a->context || a->server;
}

static int drive_foreign(const struct bench_request *b, bench_load_fn *load, void *results,
                         struct error *err)
{
    /* The kubeconfig and all strings below live until the process exits. */
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access access = {0};
    struct server_url url;
    struct credentials credentials = {0};
    int rc = access_find(&b->access, files, &access, err);
    if (!rc) rc = server_url_parse(access.server, &url, err);
    if (!rc) rc = credentials_load(&access, url.secure, &credentials, err);
    if (!rc && url.prefix[0])
        rc = error_set(err, E_INVALID, "%s: a path in the address is not supported here",
                       access.server);
    if (rc) return rc;
    struct bench_target t = {.address = url.address,
                             .tls = credentials.tls,
                             .tls_name = access.tls_server_name,
                             .credentials =
                                 credentials.headers.len ? credentials.headers.data : ""};
    if (b->processes && !control_plane_add_named(&t.control_plane, b->processes))
        return error_set(err, E_NOTFOUND, "--processes %s: not all of them run on this machine",
                         b->processes);
    rc = remove_pods(&b->access, err);
    if (!rc) rc = load(b, &t, results, err);
    return rc ? rc : remove_pods(&b->access, err);
}

int bench_on_cluster(const struct bench_request *b, bench_load_fn *load, void *results)
{
    struct error err = {0};
    if (bench_is_external(b))
        return drive_foreign(b, load, results, &err) ? cli_fail("bench", &err) : 0;
    mem_auto char *own = NULL;
    if (!b->dir && bench_directory_create(&own, &err)) return cli_fail("bench", &err);
    const char *dir = b->dir ? b->dir : own;
    int rc = b->dir ? 0 : bench_up(b, dir, &err);
    if (!rc) rc = bench_drive(b, dir, load, results, &err);
    if (!b->dir) {
        const char *down[] = {"logship", "down", "--dir", dir, NULL};
        run_logship(b, down);
        if (rc)
            fprintf(stderr, "the files and logs of the cluster are kept in %s\n", dir);
        else
            path_remove_tree(dir);
    }
    return rc ? cli_fail("bench", &err) : 0;
}
