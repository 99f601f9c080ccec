#include "client/child_kubeconfig.h"

#include "base/arena.h"
#include "base/mem.h"
#include "proto/record/record.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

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

static void put_kubeconfig(const struct child_kubeconfig *k, const struct session *s,
                           struct buf *json)
{
    const struct kube_access *a = session_access(s);
    struct arena *memory = arena_new();
    buf_auto struct buf user = BUF_INIT, cluster = BUF_INIT;
    size_t n = strlen(a->server);
    while (n && a->server[n - 1] == '/') n--;
    mem_auto char *server = mem_printf("%.*s%s", (int)n, a->server, str_not_null(k->prefix));
    put_user(a, memory, &user);
    record_write_json(
        &cluster, RECORD(FIELD_TEXT("server", server),
                         OMIT_EMPTY(FIELD_TEXT("tls-server-name", a->tls_server_name)),
                         OMIT_EMPTY(FIELD_TEXT("proxy-url", a->proxy_url)),
                         a->insecure ? FIELD_BOOL("insecure-skip-tls-verify", true)
                                     : FIELD_GROUP(PEM_FIELDS("certificate-authority", a->ca))));
#define NAMED(list, ...) FIELD_ARRAY(list, RECORD(FIELD_TEXT("name", k->name), __VA_ARGS__))
    record_write_json(
        json,
        RECORD(
            FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Config"),
            FIELD_TEXT("current-context", k->name),
            NAMED("clusters", FIELD_JSON("cluster", &cluster)),
            NAMED("users", FIELD_JSON("user", &user)),
            NAMED("contexts",
                  FIELD_MAP("context", FIELD_TEXT("cluster", k->name), FIELD_TEXT("user", k->name),
                            FIELD_TEXT("namespace", k->ns ? k->ns : session_namespace(s))))));
    arena_free(memory);
}

int child_kubeconfig_open(struct child_kubeconfig *k, const struct session *s, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    put_kubeconfig(k, s, &json);
    k->fd = memfd_create("kubeconfig", MFD_CLOEXEC);
    snprintf(k->path, sizeof k->path, "/proc/%d/fd/%d", (int)getpid(), k->fd);
    if (k->fd >= 0 && write(k->fd, json.data, json.len) == (ssize_t)json.len) return 0;
    int rc = error_set(err, E_IO, "cannot create a kubeconfig in memory: %s", strerror(errno));
    if (k->fd >= 0) close(k->fd);
    return rc;
}
