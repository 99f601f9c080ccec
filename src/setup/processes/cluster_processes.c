#include "setup/processes/cluster_processes.h"

#include "base/intern.h"
#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "setup/machine/tokens.h"

#define STATUS_PATH "/logship/status"

enum { PROCESS_CALL_MS = 10 * 1000 };

static istr text_at(struct mp map, const char *key)
{
    return istr_get(mp_str(mp_get(map, key)));
}

static void processes_add(struct cluster_processes *c, enum process_role role, struct mp master)
{
    istr api = text_at(master, "apiAddress"), host = text_at(master, "host"),
         name =
             role == PROCESS_STANDBY || !*text_at(master, "name") ? api : text_at(master, "name");
    c->masters = mem_resize(c->masters, (c->master_count + 1) * sizeof *c->masters);
    c->masters[c->master_count++] = (struct cluster_process){
        .role = role,
        .name = name,
        .api = api,
        .label = istr_printf("%smaster %s%s%s", role == PROCESS_STANDBY ? "standby " : "", name,
                             *host ? " on " : "", host)};
}

static void processes_forget_masters(struct cluster_processes *c)
{
    for (size_t i = 0; i < c->master_count; i++) session_close(c->masters[i].session);
    c->master_count = 0;
    c->api = c->given;
}

/* A standby master knows the voters only by their addresses. */
static void processes_list(struct cluster_processes *c)
{
    const struct mp status = cluster_processes_status(c), all = mp_path(status, "sites.masters");
    bool follows = mp_bool(mp_path(status, "sites.follows"), false);
    processes_forget_masters(c);
    mp_each(it, all)
        if (mp_is(mp_get(it.value, "role"), "follower"))
            processes_add(c, PROCESS_STANDBY, it.value);
    mp_each(it, follows ? all : mp_get(status, "masters"))
        if (!mp_is(mp_get(it.value, "role"), "follower")) processes_add(c, PROCESS_VOTER, it.value);
}

int cluster_processes_open(struct cluster_processes *c, struct error *err)
{
    buf_auto struct buf warnings = BUF_INIT;
    const struct session_call call = {.path = STATUS_PATH,
                                      .total_ms = PROCESS_CALL_MS,
                                      .warnings = &warnings,
                                      .feature = "the status of its masters"};
    int rc = session_fetch(c->given, &call, &c->status, err);
    if (!rc && mp_get(cluster_processes_status(c), "masters").type != MP_ARRAY)
        rc = error_set(err, E_INVALID, "%s is not a Logship master", session_server(c->given));
    if (rc) return rc;
    processes_list(c);
    if (!cluster_processes_refresh(c, &(struct error){0})) {
        processes_list(c);
        /* This only finds c->api again. The caller notices a failure with its next request. */
        if (cluster_processes_refresh(c, &(struct error){0})) c->api = c->given;
    }
    return 0;
}

void cluster_processes_close(struct cluster_processes *c)
{
    processes_forget_masters(c);
    mem_free(c->masters);
    session_answer_free(&c->status);
}

static int refresh_from(struct cluster_processes *c, struct cluster_process *p, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = cluster_process_fetch(c, p, (struct session_call){.path = STATUS_PATH}, &a, err);
    if (rc) return rc;
    const struct mp status = mp_read_buf(&a.packed);
    if (!mp_same(mp_get(status, "cluster"), mp_get(cluster_processes_status(c), "cluster")))
        return error_set(err, E_CONFLICT, "%s belongs to another cluster", p->api);
    if (!mp_str(mp_get(status, "leader")).n || mp_bool(mp_path(status, "sites.follows"), false) ||
        !mp_bool(mp_get(status, "serves"), false))
        return error_set(err, E_BUSY, "%s knows no leader, or does not serve", p->label);
    session_answer_free(&c->status);
    c->status = a;
    a = (struct session_answer){0};
    c->api = p->session ? p->session : c->given;
    return 0;
}

/* The master that answered last is asked first, so that a silent one costs its timeout only once. */
int cluster_processes_refresh(struct cluster_processes *c, struct error *err)
{
    size_t first = 0;
    error_set(err, E_BUSY, "the cluster has no voting master");
    for (size_t i = 0; i < c->master_count; i++)
        if (c->masters[i].session == c->api) first = i;
    for (size_t i = 0; i < c->master_count; i++) {
        struct cluster_process *p = &c->masters[(first + i) % c->master_count];
        if (p->role == PROCESS_VOTER && !refresh_from(c, p, err)) return 0;
    }
    return error_wrap(err, E_BUSY, "no master that responds has a leader");
}

struct mp cluster_process_status(struct mp status, const struct cluster_process *p)
{
    bool is_voter = p->role == PROCESS_VOTER;
    mp_each(it, mp_path(status, is_voter ? "masters" : "sites.masters"))
        if (mp_is(mp_get(it.value, is_voter ? "name" : "apiAddress"), p->name)) return it.value;
    return (struct mp){.type = MP_END};
}

struct cluster_process cluster_process_of_node(struct mp node)
{
    istr name = istr_get(mp_str(mp_path(node, "metadata.name")));
    return (struct cluster_process){
        .role = PROCESS_NODE, .name = name, .label = istr_printf("node %s", name)};
}

bool cluster_node_has_server(struct mp node)
{
    return mp_i64(mp_path(node, "status.daemonEndpoints.kubeletEndpoint.Port"), 0) > 0;
}

/* An only master is reached as the kubeconfig says, so that it may be behind a port forwarding, as a recorder is. */
static int process_session(struct cluster_processes *c, struct cluster_process *p,
                           struct session **out, struct error *err)
{
    *out = p->role == PROCESS_NODE ? c->api : c->master_count == 1 ? c->given : p->session;
    if (*out) return 0;
    if (!*p->api) return error_set(err, E_NOTFOUND, "its address is unknown, because it is down");
    int rc = managed_open(c->access, str_of(p->api), c->agent, &p->session, err);
    *out = p->session;
    return rc;
}

int cluster_process_fetch(struct cluster_processes *c, struct cluster_process *p,
                          struct session_call call, struct session_answer *out, struct error *err)
{
    buf_auto struct buf path = BUF_INIT, warnings = BUF_INIT;
    struct session *s;
    if (p->role == PROCESS_NODE) {
        buf_puts(&path, "/api/v1/nodes/");
        http_put_escaped(str_of(p->name), "", &path);
        buf_puts(&path, "/proxy");
    }
    buf_puts(&path, call.path);
    call.path = path.data;
    call.once = true;
    call.warnings = &warnings;
    if (!call.total_ms) call.total_ms = PROCESS_CALL_MS;
    session_answer_free(out);
    int rc = process_session(c, p, &s, err);
    if (!rc) rc = session_fetch(s, &call, out, err);
    if (rc) err->text[strcspn(err->text, "\n")] = '\0';
    return rc;
}
