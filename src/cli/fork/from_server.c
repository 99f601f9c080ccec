#include "cli/fork/from_server.h"

#include "client/session.h"
#include "history/backup/backup_writer.h"
#include "net/http_client/http_client.h"

#include <inttypes.h>

/* The state of the current download. It is static because a session's stream callback has no context argument, so only
 * one download can run at a time. */
static struct {
    struct backup_writer *to;
    struct buf capsule;
    int status;
    struct error err;
} incoming;

static void incoming_take(const void *bytes, size_t n)
{
    if (!incoming.status)
        incoming.status = backup_writer_write(incoming.to, bytes, n, &incoming.err);
}

static int ask(struct session *s, const char *at, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    buf_puts(&target, "/logship/backup?since=");
    if (at)
        http_put_escaped(str_of(at), "", &target);
    else
        buf_printf(&target, "%" PRId64, INT64_MAX);
    const struct session_call call = {
        .method = "GET", .path = target.data, .stream = incoming_take};
    int rc = session_request(s, &call, &answer, err);
    if (!rc && answer.status != 200)
        rc = session_refusal(
            s, &answer,
            "Only administrators can copy a whole cluster; -n NAMESPACE takes one namespace.", err);
    if (!rc && incoming.status) *err = incoming.err;
    return rc ? rc : incoming.status;
}

int fork_from_server(const struct access_options *access, const char *at, const char *path,
                     struct error *err)
{
    struct session *s;
    struct backup_info info;
    int rc = session_open(access, "logship-fork", &s, err);
    if (rc) return rc;
    incoming.status = 0;
    rc = backup_writer_open(&incoming.to, path, err);
    if (!rc && (rc = ask(s, at, err)))
        backup_writer_abandon(incoming.to);
    else if (!rc)
        rc = backup_writer_finish(incoming.to, &info, err);
    session_close(s);
    return rc;
}

static void incoming_take_capsule(const void *bytes, size_t n)
{
    buf_append(&incoming.capsule, bytes, n);
}

static void put_param(const char *name, const char *value, struct buf *target)
{
    if (!value) return;
    buf_printf(target, "&%s=", name);
    http_put_escaped(str_of(value), "", target);
}

int capsule_from_server(const struct access_options *access, const struct extract_options *options,
                        const char *since, const char *until, struct capsule **out,
                        struct error *err)
{
    static const char right[] =
        "For all namespaces, bind this role: kubectl create clusterrole capsule "
        "--verb=get --non-resource-url=/logship/past/capsule";
    struct session *s;
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = session_open(access, "logship-fork", &s, err);
    if (rc) return rc;
    buf_printf(&target, "/logship/past/capsule?secretNames=%s",
               options->secret_names ? "true" : "false");
    put_param("namespace", options->ns, &target);
    put_param("since", since, &target);
    put_param("until", until, &target);
    const struct session_call call = {
        .method = "GET", .path = target.data, .stream = incoming_take_capsule};
    rc = session_request(s, &call, &answer, err);
    bool of_path = answer.text.len && strstr(answer.text.data, "/logship/past/capsule");
    if (!rc && answer.status == 404 && answer.text.len && !strstr(answer.text.data, "namespace"))
        rc = error_set(err, E_UNSUPPORTED,
                       "this master is of a build that cannot copy a namespace; upgrade it, "
                       "or use --from with a backup");
    if (!rc && answer.status != 200) rc = session_refusal(s, &answer, of_path ? right : NULL, err);
    if (!rc) rc = capsule_read(buf_str(&incoming.capsule), out, err);
    buf_free(&incoming.capsule);
    session_close(s);
    return rc;
}
