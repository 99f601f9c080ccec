#include "bench/servers/kubernetes.h"

#include "base/arena.h"
#include "base/files.h"
#include "base/mem.h"
#include "bench/servers/children.h"
#include "client/polling.h"
#include "client/session.h"
#include "net/tls/pki.h"
#include "proto/codec/json.h"

#include <netinet/in.h>
#include <sodium.h>
#include <unistd.h>

enum { KUBE_START_MS = 180 * 1000, KUBE_POLL_MS = 100, KUBE_FLAGS_MAX = 24 };

/* The scheduler and the controller manager use the administrator's credentials, which exempts them from API Priority
 * and Fairness. */
#define COMPONENT_FLAGS                                                                            \
    "--kubeconfig={dir}/kubeconfig", "--leader-elect=false", "--kube-api-qps=100000",              \
        "--kube-api-burst=100000", "--bind-address=127.0.0.1", "--secure-port={port}",             \
        "--tls-cert-file={dir}/server.crt", "--tls-private-key-file={dir}/server.key"

static const struct {
    const char *name;
    const char *ready_path;
    const char *flags[KUBE_FLAGS_MAX];
} kube_programs[KUBE_PROGRAMS] = {
    [KUBE_ETCD] = {.name = "etcd",
                   .flags = {"--data-dir={dir}/etcd", "--listen-client-urls={etcd}",
                             "--advertise-client-urls={etcd}", "--listen-peer-urls={peer}",
                             "--initial-advertise-peer-urls={peer}",
                             "--initial-cluster=default={peer}",
                             "--quota-backend-bytes=8589934592"}},
    [KUBE_APISERVER] =
        {.name = "kube-apiserver",
         .ready_path = "/readyz",
         .flags = {"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--secure-port={port}",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                   "--tls-cert-file={dir}/server.crt", "--tls-private-key-file={dir}/server.key",
                   "--token-auth-file={dir}/tokens.csv", "--authorization-mode=RBAC",
                   "--disable-admission-plugins=TaintNodesByCondition", "--allow-privileged=true",
                   "--service-cluster-ip-range=10.96.0.0/16",
                   "--service-account-issuer=https://kubernetes.default.svc",
                   "--service-account-key-file={dir}/server.crt",
                   "--service-account-signing-key-file={dir}/server.key"}},
    [KUBE_SCHEDULER] = {.name = "kube-scheduler",
                        .ready_path = "/readyz",
                        .flags = {COMPONENT_FLAGS}},
    [KUBE_CONTROLLERS] = {.name = "kube-controller-manager",
                          .ready_path = "/healthz",
                          .flags = {COMPONENT_FLAGS}},
};

/* The flag for each bit of enum kubernetes_controllers. */
static const char *const kube_controller_flags[] = {
    ("--controllers=deployment,replicaset,statefulset,daemonset,job,replicationcontroller,"
     "endpoint,endpointslice"),
    "--controllers=resourceclaim-controller",
    "--controllers=garbage-collector-controller",
};

int kubernetes_check_programs(bool controllers, struct error *err)
{
    buf_auto struct buf missing = BUF_INIT;
    for (int i = 0; i < (controllers ? KUBE_PROGRAMS : KUBE_CONTROLLERS); i++)
        if (!child_is_on_path(kube_programs[i].name))
            buf_printf(&missing, "%s%s", missing.len ? ", " : "", kube_programs[i].name);
    if (!missing.len) return 0;
    return error_set(err, E_NOTFOUND,
                     "not on PATH: %s; add the directory with etcd and the Kubernetes server "
                     "programs to PATH",
                     missing.data);
}

/* Lets the kernel choose the ports. All sockets stay open until the last is bound, so that the ports differ. */
static int choose_ports(struct kubernetes *k, struct error *err)
{
    int sockets[KUBE_PROGRAMS + 1], rc = 0;
    for (int i = 0; i <= KUBE_PROGRAMS; i++) {
        struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof a;
        sockets[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (sockets[i] < 0 || bind(sockets[i], (struct sockaddr *)&a, size) ||
            getsockname(sockets[i], (struct sockaddr *)&a, &size))
            rc = files_errno(err, "find", "a free port");
        *(i < KUBE_PROGRAMS ? &k->ports[i] : &k->peer_port) = ntohs(a.sin_port);
    }
    for (int i = 0; i <= KUBE_PROGRAMS; i++)
        if (sockets[i] >= 0) close(sockets[i]);
    return rc;
}

static int write_credentials(const struct kubernetes *k, struct error *err)
{
    static const char *const names[] = {"127.0.0.1", NULL};
    const struct pki_request request = {.common_name = "kubernetes", .names = names, .days = 30};
    mem_auto char *cert = mem_printf("%s/server.crt", k->dir),
                  *key = mem_printf("%s/server.key", k->dir);
    mem_auto char *tokens = mem_printf("%s/tokens.csv", k->dir);
    mem_auto char *kubeconfig = mem_printf("%s/kubeconfig", k->dir);
    unsigned char secret[16];
    char token[2 * sizeof secret + 1];
    randombytes_buf(secret, sizeof secret);
    sodium_bin2hex(token, sizeof token, secret, sizeof secret);
    mem_auto char *line = mem_printf("%s,admin,admin,system:masters\n", token);
    mem_auto char *config =
        mem_printf("{apiVersion: v1, kind: Config, current-context: bench,\n"
                   " contexts: [{name: bench, context: {cluster: bench, user: admin}},\n"
                   "            {name: anonymous, context: {cluster: bench}}],\n"
                   " users: [{name: admin, user: {token: '%s'}}],\n"
                   " clusters: [{name: bench, cluster: {server: 'https://127.0.0.1:%u',\n"
                   "                                    certificate-authority: '%s'}}]}\n",
                   token, k->ports[KUBE_APISERVER], cert);
    int rc = pki_self_sign(&request, cert, key, err);
    if (!rc) rc = files_replace(tokens, line, strlen(line), 0600, false, err);
    if (!rc) rc = files_replace(kubeconfig, config, strlen(config), 0600, false, err);
    return rc;
}

bool kubernetes_has_strategy(const char *name)
{
    return !strcmp(name, "LeastAllocated") || !strcmp(name, "MostAllocated") ||
           !strcmp(name, "RequestedToCapacityRatio");
}

void kubernetes_put_scheduler_config(struct kubernetes_scoring scoring, struct buf *out)
{
    const struct record_field resources = FIELD_ARRAY(
        "resources", RECORD(FIELD_TEXT("name", "cpu"), FIELD_INT("weight", 1)),
        RECORD(FIELD_TEXT("name", "memory"), FIELD_INT("weight", 1)),
        RECORD(FIELD_TEXT("name", "nvidia.com/gpu"), FIELD_INT("weight", scoring.gpu_weight)));
    const struct record_field shape =
        FIELD_MAP("requestedToCapacityRatio",
                  FIELD_ARRAY("shape", RECORD(FIELD_INT("utilization", 0), FIELD_INT("score", 0)),
                              RECORD(FIELD_INT("utilization", 100), FIELD_INT("score", 10))));
    const struct record_field fit = RECORD(
        FIELD_TEXT("name", "NodeResourcesFit"),
        FIELD_MAP("args",
                  FIELD_MAP("scoringStrategy", FIELD_TEXT("type", scoring.strategy), resources,
                            FIELD_IF(str_is(str_of(scoring.strategy), "RequestedToCapacityRatio"),
                                     shape))));
    record_write(
        out, RECORD(FIELD_TEXT("apiVersion", "kubescheduler.config.k8s.io/v1"),
                    FIELD_TEXT("kind", "KubeSchedulerConfiguration"),
                    FIELD_IF(scoring.strategy,
                             FIELD_GROUP(FIELD_INT("percentageOfNodesToScore", 100),
                                         FIELD_ARRAY("profiles",
                                                     RECORD(FIELD_ARRAY("pluginConfig", fit)))))));
}

/* With a configuration file, kube-scheduler ignores the flags for its connection. */
int kubernetes_write_scheduler_config(struct mp config, const char *kubeconfig, const char *path,
                                      struct error *err)
{
    enum { UNLIMITED_PER_S = 100000 };
    const struct mp connection = mp_get(config, "clientConnection");
    const bool has_limit =
        mp_get(connection, "qps").type != MP_END || mp_get(connection, "burst").type != MP_END;
    buf_auto struct buf packed = BUF_INIT, json = BUF_INIT;
    record_write(
        &packed,
        FIELD_EDIT(NULL, config,
                   FIELD_EDIT("clientConnection", connection, FIELD_TEXT("kubeconfig", kubeconfig),
                              FIELD_IF(!has_limit, FIELD_INT("qps", UNLIMITED_PER_S)),
                              FIELD_IF(!has_limit, FIELD_INT("burst", UNLIMITED_PER_S))),
                   FIELD_MAP("leaderElection", FIELD_BOOL("leaderElect", false))));
    json_write(mp_read_buf(&packed), &json);
    return files_replace(path, json.data, json.len, 0600, false, err);
}

static int write_scheduler_config(const struct kubernetes *k, struct error *err)
{
    mem_auto char *path = mem_printf("%s/scheduler.yaml", k->dir),
                  *kubeconfig = mem_printf("%s/kubeconfig", k->dir);
    buf_auto struct buf config = BUF_INIT;
    kubernetes_put_scheduler_config(k->scoring, &config);
    return kubernetes_write_scheduler_config(mp_read_buf(&config), kubeconfig, path, err);
}

/* Appends a flag with its placeholder, if it has one, filled in. */
static void put_flag(const struct kubernetes *k, enum kubernetes_program program, const char *flag,
                     struct buf *out)
{
    size_t n = strcspn(flag, "{");
    struct str rest = str_of(flag + n);
    buf_append(out, flag, n);
    if (str_starts(rest, "{dir}")) buf_puts(out, k->dir);
    if (str_starts(rest, "{port}")) buf_put_uint(out, k->ports[program]);
    if (str_starts(rest, "{etcd}")) buf_printf(out, "http://127.0.0.1:%u", k->ports[KUBE_ETCD]);
    if (str_starts(rest, "{peer}")) buf_printf(out, "http://127.0.0.1:%u", k->peer_port);
    if (rest.n) buf_puts(out, strchr(flag, '}') + 1);
}

static char *program_log(const struct kubernetes *k, enum kubernetes_program program)
{
    return mem_printf("%s/%s.log", k->dir, kube_programs[program].name);
}

static int start_program(struct kubernetes *k, enum kubernetes_program program, struct error *err)
{
    const char *argv[KUBE_FLAGS_MAX + 2] = {kube_programs[program].name};
    struct arena *strings = arena_new();
    mem_auto char *config = mem_printf("--config=%s/scheduler.yaml", k->dir);
    size_t count = 1;
    for (size_t i = 0; kube_programs[program].flags[i]; i++) {
        buf_auto struct buf flag = BUF_INIT;
        put_flag(k, program, kube_programs[program].flags[i], &flag);
        argv[count++] = arena_text(strings, buf_str(&flag));
    }
    for (size_t i = 0; program == KUBE_CONTROLLERS && i < COUNT_OF(kube_controller_flags); i++)
        if (k->controllers & 1u << i) argv[count++] = kube_controller_flags[i];
    if (program == KUBE_SCHEDULER && k->scoring.strategy) argv[count] = config;
    mem_auto char *log = program_log(k, program);
    int rc = child_start(argv[0], argv, log, program == KUBE_ETCD ? k->flushes : NULL,
                         &k->pids[program], err);
    arena_free(strings);
    return rc;
}

static int await_program(struct kubernetes *k, enum kubernetes_program program, struct error *err)
{
    mem_auto char *server = mem_printf("https://127.0.0.1:%u", k->ports[program]);
    mem_auto char *kubeconfig = mem_printf("%s/kubeconfig", k->dir);
    const struct access_options access = {.kubeconfig = kubeconfig,
                                          .context =
                                              program == KUBE_APISERVER ? "bench" : "anonymous",
                                          .server = server,
                                          .proxy = ACCESS_PROXY_IGNORED};
    const struct session_call ready = {
        .path = kube_programs[program].ready_path, .is_text = true, .once = true, .total_ms = 1000};
    session_auto struct session *s = NULL;
    int rc = session_open(&access, "logship-bench", &s, err);
    if (rc) return rc;
    for (struct polling p = polling_start(KUBE_START_MS, KUBE_POLL_MS); polling_next(&p);) {
        if (bench_interrupts) return error_set(err, E_CLOSED, "interrupted");
        for (int i = 0; i < KUBE_PROGRAMS; i++) {
            mem_auto char *log = program_log(k, i);
            rc = child_check(&k->pids[i], kube_programs[i].name, log, err);
            if (rc) return rc;
        }
        if (!session_fetch(s, &ready, NULL, NULL)) return 0;
    }
    return error_set(err, E_TIMEOUT, "%s is not ready after %d s", kube_programs[program].name,
                     KUBE_START_MS / 1000);
}

int kubernetes_start(struct kubernetes *k, const char *dir, struct control_plane *out,
                     struct error *err)
{
    int count = k->controllers ? KUBE_PROGRAMS : KUBE_CONTROLLERS;
    k->dir = dir;
    int rc = choose_ports(k, err);
    if (!rc) rc = write_credentials(k, err);
    if (!rc && k->scoring.strategy) rc = write_scheduler_config(k, err);
    if (!rc) rc = start_program(k, KUBE_ETCD, err);
    if (!rc) rc = start_program(k, KUBE_APISERVER, err);
    if (!rc) rc = await_program(k, KUBE_APISERVER, err);
    for (int i = KUBE_SCHEDULER; !rc && i < count; i++) rc = start_program(k, i, err);
    for (int i = KUBE_SCHEDULER; !rc && i < count; i++) rc = await_program(k, i, err);
    for (int i = 0; !rc && i < count; i++) out->pids[out->count++] = k->pids[i];
    return rc;
}

void kubernetes_stop(struct kubernetes *k)
{
    for (int i = KUBE_PROGRAMS; i--;) child_kill(k->pids[i]);
    *k = (struct kubernetes){0};
}
