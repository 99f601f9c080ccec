/* Runs the scheduler of --scheduler beside a temporary cluster, unless it is the built-in one. */
#include "bench/servers/test_cluster.h"

#include "base/files.h"
#include "base/mem.h"
#include "bench/servers/children.h"
#include "proto/codec/json.h"
#include "setup/local/cluster_status.h"

#include <unistd.h>

/* The file is JSON and names files instead of containing keys, so that a script can use it without any library. */
static int scheduler_write_kubeconfig(const struct test_cluster *c, const char *path,
                                      struct error *err)
{
    const struct cluster_dir *d = &c->logship;
    mem_auto char *server = mem_printf("https://%s", c->leader_address);
    buf_auto struct buf json = BUF_INIT;
    const struct record_field name = FIELD_TEXT("name", "bench");
    record_write_json(
        &json,
        RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Config"),
               FIELD_TEXT("current-context", "bench"),
               FIELD_ARRAY("contexts",
                           RECORD(name, FIELD_MAP("context", FIELD_TEXT("cluster", "bench"),
                                                  FIELD_TEXT("user", "bench")))),
               FIELD_ARRAY("clusters",
                           RECORD(name, FIELD_MAP("cluster", FIELD_TEXT("server", server),
                                                  FIELD_TEXT("certificate-authority",
                                                             cluster_file(d, "pki/ca.crt"))))),
               FIELD_ARRAY(
                   "users",
                   RECORD(name,
                          FIELD_MAP("user",
                                    FIELD_TEXT("client-certificate", cluster_admin_access(d).cert),
                                    FIELD_TEXT("client-key", cluster_admin_access(d).key))))));
    return files_replace(path, json.data, json.len, 0600, false, err);
}

static int scheduler_start_kubernetes(struct test_cluster *c, const char *kubeconfig,
                                      struct error *err)
{
    const struct scheduler_choice *s = &c->choice->scheduler;
    buf_auto struct buf packed = BUF_INIT;
    mem_auto char *path = mem_printf("%s/scheduler.json", c->dir);
    const char *const argv[] = {s->program, "--config", path, "--secure-port=0", NULL};
    int rc = json_parse(s->config, strlen(s->config), &packed, err);
    if (!rc) rc = kubernetes_write_scheduler_config(mp_read_buf(&packed), kubeconfig, path, err);
    return rc ? rc : child_start(s->program, argv, c->scheduler_log, NULL, &c->scheduler, err);
}

int test_cluster_start_scheduler(struct test_cluster *c, struct error *err)
{
    const struct scheduler_choice *s = &c->choice->scheduler;
    if (s->type == SCHEDULER_BUILT_IN || c->scheduler_log) return 0;
    c->scheduler_log = s->log_prefix ? mem_printf("%s-%u.log", s->log_prefix, c->round + 1)
                                     : mem_printf("%s/scheduler.log", c->dir);
    unlink(c->scheduler_log);
    mem_auto char *kubeconfig = mem_printf("%s/scheduler.kubeconfig", c->dir);
    mem_auto char *access = mem_printf("KUBECONFIG=%s", kubeconfig),
                  *seed = mem_printf("BENCH_SEED=%llu", s->seed + c->round);
    const char *const argv[] = {"env", access, seed, "sh", "-c", s->text, NULL};
    int rc = scheduler_write_kubeconfig(c, kubeconfig, err);
    if (rc) return rc;
    return s->type == SCHEDULER_KUBERNETES
               ? scheduler_start_kubernetes(c, kubeconfig, err)
               : child_start(argv[0], argv, c->scheduler_log, NULL, &c->scheduler, err);
}

int test_cluster_check_scheduler(void *cluster, struct error *err)
{
    struct test_cluster *c = cluster;
    return child_check(&c->scheduler, "the scheduler", c->scheduler_log, err);
}

struct process_usage test_cluster_scheduler_usage(const struct test_cluster *c)
{
    return c->scheduler ? process_tree_usage(c->scheduler) : (struct process_usage){0};
}
