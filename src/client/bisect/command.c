#include "client/bisect/command.h"

#include "base/mem.h"
#include "client/catalog.h"
#include "proto/record/record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- The kubeconfig */

/* Paths must be absolute, because kubectl resolves a relative path against the kubeconfig's directory. */
static const char *absolute(struct arena *memory, const char *path)
{
    mem_auto char *whole = path ? realpath(path, NULL) : NULL;
    return whole ? arena_text(memory, str_of(whole)) : path;
}

#define PEM_FIELDS(name, pem)                                                                      \
    FIELD_IF((pem).text.n, FIELD_BYTES(name "-data", (pem).text.p, (pem).text.n)),                 \
        OMIT_EMPTY(FIELD_TEXT(name, absolute(memory, (pem).file)))

static void put_user(const struct kube_access *a, struct arena *memory, struct buf *json)
{
    struct str command = mp_str(mp_get(a->exec, "command"));
    bool relative = command.n && command.p[0] != '/' && memchr(command.p, '/', command.n);
    mem_auto char *program = mem_printf("%s%.*s", relative ? a->exec_dir : "", STR_ARGS(command));
    record_write_json(
        json,
        RECORD(PEM_FIELDS("client-certificate", a->cert), PEM_FIELDS("client-key", a->key),
               OMIT_EMPTY(FIELD_TEXT("token", a->token.text)),
               OMIT_EMPTY(FIELD_TEXT("tokenFile", absolute(memory, a->token.file))),
               OMIT_EMPTY(FIELD_TEXT("username", a->username)),
               OMIT_EMPTY(FIELD_TEXT("password", a->password)), OMIT_EMPTY(FIELD_TEXT("as", a->as)),
               OMIT_EMPTY(FIELD_VALUE("as-groups", a->as_groups)),
               FIELD_IF(command.n,
                        FIELD_EDIT("exec", a->exec,
                                   FIELD_TEXT("command", relative ? absolute(memory, program)
                                                                  : (const char *)program)))));
}

static void put_kubeconfig(const struct past_cli *p, const struct kube_access *a, int64_t revision,
                           struct buf *json)
{
    struct arena *memory = arena_new();
    buf_auto struct buf user = BUF_INIT, cluster = BUF_INIT;
    size_t n = strlen(a->server);
    while (n && a->server[n - 1] == '/') n--;
    mem_auto char *server = mem_printf("%.*s/logship/at/%" PRId64, (int)n, a->server, revision);
    put_user(a, memory, &user);
    record_write_json(
        &cluster, RECORD(FIELD_TEXT("server", server),
                         OMIT_EMPTY(FIELD_TEXT("tls-server-name", a->tls_server_name)),
                         OMIT_EMPTY(FIELD_TEXT("proxy-url", a->proxy_url)),
                         a->insecure ? FIELD_BOOL("insecure-skip-tls-verify", true)
                                     : FIELD_GROUP(PEM_FIELDS("certificate-authority", a->ca))));
#define NAMED(list, ...) FIELD_ARRAY(list, RECORD(FIELD_TEXT("name", "past"), __VA_ARGS__))
    record_write_json(
        json,
        RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Config"),
               FIELD_TEXT("current-context", "past"),
               NAMED("clusters", FIELD_JSON("cluster", &cluster)),
               NAMED("users", FIELD_JSON("user", &user)),
               NAMED("contexts",
                     FIELD_MAP(
                         "context", FIELD_TEXT("cluster", "past"), FIELD_TEXT("user", "past"),
                         FIELD_TEXT("namespace", p->ns ? p->ns : session_namespace(p->session))))));
    arena_free(memory);
}

static int open_kubeconfig(const struct past_cli *p, int64_t revision, int *out, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    put_kubeconfig(p, session_access(p->session), revision, &json);
    int fd = memfd_create("kubeconfig", MFD_CLOEXEC);
    if (fd >= 0 && write(fd, json.data, json.len) == (ssize_t)json.len) {
        *out = fd;
        return 0;
    }
    int rc = error_set(err, E_IO, "cannot create a kubeconfig in memory: %s", strerror(errno));
    if (fd >= 0) close(fd);
    return rc;
}

/* ---- The command */

/* Returns a copy of the environment in which the variables in `own` are overridden. This program's own environment must
 * keep pointing to the live cluster. The caller frees the array. */
static char **environment_with(char *const *own, size_t count)
{
    size_t n = 0, kept = count;
    while (environ[n]) n++;
    char **all = mem_zalloc((n + count + 1) * sizeof *all);
    memcpy(all, own, count * sizeof *all);
    for (size_t i = 0; i < n; i++) {
        bool replaced = false;
        for (size_t k = 0; k < count; k++)
            replaced |= strncmp(environ[i], own[k], strcspn(own[k], "=") + 1) == 0;
        if (!replaced) all[kept++] = environ[i];
    }
    return all;
}

static int spawn_and_wait(char *const *argv, char *const *env, int *exit_code, struct error *err)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t usual;
    pid_t pid;
    int status = 0;
    sigemptyset(&usual);
    sigaddset(&usual, SIGPIPE);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &usual);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    int failure = posix_spawnp(&pid, argv[0], &actions, &attributes, argv, env);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    if (failure)
        return error_set(err, E_IO, "cannot run '%s': %s%s", argv[0], strerror(failure),
                         strchr(argv[0], ' ') ? ". To run a shell command line, use sh -c" : "");
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
    if (!WIFEXITED(status))
        return error_set(err, E_IO, "the command was killed by signal %d", WTERMSIG(status));
    *exit_code = WEXITSTATUS(status);
    return 0;
}

int bisect_run_command(struct past_cli *p, char *const *argv, struct mp moment, int *exit_code,
                       struct error *err)
{
    int64_t revision = mp_i64(mp_get(moment, "revision"), 0);
    int fd = -1, rc = open_kubeconfig(p, revision, &fd, err);
    if (rc) return rc;
    mem_auto char *when = object_text(moment, "time"),
                  *config = mem_printf("KUBECONFIG=/proc/%d/fd/%d", (int)getpid(), fd),
                  *number = mem_printf("PAST_REVISION=%" PRId64, revision),
                  *time = mem_printf("PAST_TIME=%s", when);
    /* The cache is disabled, because kubectl would otherwise store the discovery documents for every point in time. */
    char *const own[] = {config, number, time, "KUBECACHEDIR=/dev/null/none"};
    mem_auto char **env = environment_with(own, COUNT_OF(own));
    rc = spawn_and_wait(argv, env, exit_code, err);
    close(fd);
    return rc;
}
