#include "setup/machine/master_node.h"

#include "base/mem.h"
#include "master/join/join_rules.h"
#include "setup/machine/master_setup.h"

#include <stdio.h>

#define ROLE_LABEL "node-role.kubernetes.io/control-plane"
#define ROLE_NODES "/api/v1/nodes?labelSelector=" ROLE_LABEL

int master_node_patch(struct session *s, struct str name, const char *subresource,
                      struct record_field change, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    mem_auto char *path = mem_printf("/api/v1/nodes/%.*s%s", STR_ARGS(name), subresource);
    record_write_json(&json, change);
    const struct session_call call = {.method = "PATCH",
                                      .path = path,
                                      .content_type = "application/merge-patch+json",
                                      .body = buf_str(&json),
                                      .is_idempotent = true};
    return session_fetch(s, &call, NULL, err);
}

static int own_node_patch(const struct machine *m, const char *subresource,
                          struct record_field change, struct error *err)
{
    const struct access_options access = master_setup_access(m);
    session_auto struct session *s = NULL;
    int rc = session_open(&access, "logship-join", &s, err);
    return rc ? rc : master_node_patch(s, str_of(m->name), subresource, change, err);
}

int master_node_mark(const struct machine *m, struct error *err)
{
    return own_node_patch(
        m, "",
        RECORD(FIELD_MAP(
            "metadata", FIELD_MAP("labels", FIELD_TEXT(ROLE_LABEL, "")),
            FIELD_MAP("annotations", FIELD_TEXT(JOIN_MASTER_ADDRESS, machine_public_address(m))))),
        err);
}

void master_node_release(const struct machine *m)
{
    struct error ignored; /* A failure only makes the agent wait longer. */
    own_node_patch(m, "/status",
                   RECORD(FIELD_MAP("status", FIELD_MAP("nodeInfo", FIELD_TEXT("systemUUID", ""),
                                                        FIELD_TEXT("bootID", "")))),
                   &ignored);
}

static struct str member_at(struct mp members, struct str host)
{
    for (struct mp_iter it = mp_items(members); host.n && mp_iter_next(&it);)
        if (str_eq(address_host(istr_get(mp_str(mp_get(it.value, "address")))), host))
            return mp_str(mp_get(it.value, "name"));
    return (struct str){0};
}

static struct str master_address(struct mp node)
{
    return mp_str(mp_get(mp_path(node, "metadata.annotations"), JOIN_MASTER_ADDRESS));
}

int master_node_find_master(struct session *s, struct mp members, const char *machine,
                            struct str *out, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    *out = (struct str){0};
    mp_each(it, members) {
        struct str host = mp_str(mp_get(it.value, "host")), rest = host, first = {0};
        str_split(&rest, '.', &first);
        if (!host.n || (!str_is(host, machine) && !str_is(first, machine))) continue;
        *out = mp_str(mp_get(it.value, "name"));
        return 0;
    }
    /* A master that is down or runs an older version has not reported its host name, so the Nodes are searched as
     * well. */
    int rc = session_fetch(s, SESSION_CALL(.path = ROLE_NODES), &a, err);
    mp_each(it, mp_get(mp_read_buf(&a.packed), "items"))
        if (mp_is(mp_path(it.value, "metadata.name"), machine))
            *out = member_at(members, master_address(it.value));
    return rc;
}

int master_node_unmark_former(struct session *s, struct mp members, const char *removed,
                              struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = session_fetch(s, SESSION_CALL(.path = ROLE_NODES), &a, err);
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&a.packed), "items"));
         !rc && mp_iter_next(&it);) {
        struct str address = master_address(it.value), master = member_at(members, address);
        if (!address.n || (master.n && !str_is(master, removed))) continue;
        rc = master_node_patch(
            s, mp_str(mp_path(it.value, "metadata.name")), "",
            RECORD(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_NULL(ROLE_LABEL)),
                             FIELD_MAP("annotations", FIELD_NULL(JOIN_MASTER_ADDRESS)))),
            err);
    }
    return rc;
}

void master_node_warn_of_two(struct mp members, const char *removed)
{
    unsigned voters = 0;
    mp_each(it, members)
        voters +=
            mp_bool(mp_get(it.value, "votes"), false) && !mp_is(mp_get(it.value, "name"), removed);
    if (voters == 2)
        puts("Two masters remain, and they tolerate no failure: writes block while either is down. "
             "Add a third one.");
}
