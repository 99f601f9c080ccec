#include "setup/machine/revocation.h"

#include "actors/objects/world/node_revocation.h"
#include "base/mem.h"
#include "proto/node/join_token.h"
#include "setup/machine/master_node.h"
#include "terminal/print.h"

#include <stdio.h>

int revocation_request(struct session *s, const char *node, struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    buf_puts(&path, REVOCATION_PATH);
    session_put_param(&path, "name", node);
    return session_fetch(
        s, SESSION_CALL(.method = "POST", .path = path.data, .feature = "revocation of nodes"),
        NULL, err);
}

/* Stores in *exists whether there is an object at the path that is `prefix` followed by the node's name. */
static int revocation_look_up(struct session *s, const char *prefix, const char *node, bool *exists,
                              struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    mem_auto char *path = mem_printf("%s%s", prefix, node);
    int rc = session_fetch(s, SESSION_CALL(.path = path), &a, err);
    *exists = !rc;
    return a.status == 404 ? 0 : rc;
}

/* A mistyped name would revoke nothing, and still look like a success. */
static int revocation_check_name(struct session *s, const char *node, struct error *err)
{
#define SECRETS "/api/v1/namespaces/" REVOCATION_NAMESPACE "/secrets/"
    static const char *const traces[] = {"/api/v1/nodes/", SECRETS JOIN_HOLDER_PREFIX,
                                         SECRETS REVOCATION_PREFIX};
#undef SECRETS
    for (size_t i = 0; i < COUNT_OF(traces); i++) {
        bool exists;
        int rc = revocation_look_up(s, traces[i], node, &exists, err);
        if (rc || exists) return rc;
    }
    return error_set(err, E_NOTFOUND,
                     "the cluster knows no node %s: see 'kubectl get nodes'. If its Node has been "
                     "deleted, add --force",
                     node);
}

/* A revocation holds on a master only once that master has received it, and understands it. */
static void revocation_warn_of_masters(struct mp members)
{
    struct mp build = mp_get(mp_at(members, 0), "build");
    bool builds_differ = false;
    mp_each(it, members) {
        if (mp_bool(mp_get(it.value, "up"), false))
            builds_differ |= !mp_same(mp_get(it.value, "build"), build);
        else
            print_line(
                stderr,
                "warning: %.*s does not respond. If it runs and is cut off, the node can read "
                "old data from it until it is back",
                STR_ARGS(mp_str(mp_get(it.value, "name"))));
    }
    if (builds_differ)
        print_line(stderr, "warning: the masters run different versions, and one that predates "
                           "revocation still accepts the node: finish the upgrade");
}

static void revocation_warn(struct session *s, const char *node)
{
    session_answer_auto struct session_answer a = {0};
    struct error err = {0};
    struct str master = {0};
    int rc = session_fetch(s, SESSION_CALL(.path = "/logship/masters"), &a, &err);
    struct mp members = mp_get(mp_read_buf(&a.packed), "members");
    if (!rc) rc = master_node_find_master(s, members, node, &master, &err);
    if (rc) print_line(stderr, "warning: the masters could not be checked: %s", err.text);
    revocation_warn_of_masters(members);
    if (master.n)
        print_line(stderr,
                   "warning: this machine also runs the master %.*s, which has all keys of the "
                   "cluster. Remove it with 'logship master remove', and rotate the keys with "
                   "'logship keys'",
                   STR_ARGS(master));
}

int revocation_run(struct session *s, const char *node, bool force, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", node);
    int rc = force ? 0 : revocation_check_name(s, node, err);
    if (!rc) rc = revocation_request(s, node, err);
    if (rc) return rc;
    print_line(stdout,
               "The credentials of node %s and the projected tokens of its pods are revoked.",
               node);
    revocation_warn(s, node);
    rc = session_fetch(s, SESSION_CALL(.method = "DELETE", .path = path), &a, err);
    if (rc && a.status != 404) return error_wrap(err, rc, "its Node was not deleted");
    if (!rc) print_line(stdout, "Node %s is deleted, and its pods will be replaced.", node);
    print_line(
        stdout,
        "If the machine was compromised, also revoke the join tokens that it has seen "
        "('logship token list'), and replace the Secrets of its pods, including token Secrets.");
    return 0;
}
