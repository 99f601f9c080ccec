#include "setup/upgrade/upgrade_internal.h"

#include "actors/objects/world/upgrade_record.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "setup/sites/sites_text.h"

#include <stdio.h>

enum { RESTART_CALL_MS = 70 * 1000 };

static void record_from_status(struct mp status, struct upgrade_record *out)
{
    if (!mp_is(mp_path(status, "upgrade.from"), UPGRADE_FROM_UNKNOWN)) return;
    *out = (struct upgrade_record){.is_implied = true,
                                   .from = UPGRADE_FROM_UNKNOWN,
                                   .log_format = (uint64_t)mp_i64(mp_get(status, "logFormat"), 0)};
    snprintf(out->to, sizeof out->to, "%.*s", STR_ARGS(mp_str(mp_path(status, "upgrade.to"))));
}

int upgrade_read_record(struct upgrade *u, struct upgrade_record *out, struct error *err)
{
    int rc = stored_record_read(u->cluster.api, out, err);
    if (rc) return rc;
    /* A master that is still replaying its log may report a wrong log format. The read above is linearizable, so the
     * replay has now finished. If no master answers, the previous status stays in use. */
    struct error ignored;
    (void)!cluster_processes_refresh(&u->cluster, &ignored);
    return 0;
}

int upgrade_open(struct upgrade *u, const struct upgrade_options *o, struct error *err)
{
    struct cluster_processes *c = &u->cluster;
    *u = (struct upgrade){
        .o = o, .cluster = {.access = o->access, .given = o->session, .agent = "logship-upgrade"}};
    int rc = cluster_processes_open(c, err);
    if (rc) return rc;
    if (mp_bool(mp_get(cluster_processes_status(c), "recording"), false))
        return error_set(err, E_UNSUPPORTED,
                         "this is a recording. To upgrade a recorder, start the new version");
    u->masters = mem_zalloc((c->master_count + 1) * sizeof *u->masters);
    for (size_t i = 0; i < c->master_count; i++) u->masters[i].process = &c->masters[i];
    rc = upgrade_read_record(u, &u->stored, err);
    if (!rc && !u->stored.exists) record_from_status(cluster_processes_status(c), &u->stored);
    return rc;
}

void upgrade_close(struct upgrade *u)
{
    cluster_processes_close(&u->cluster);
    mem_free(u->masters);
    mem_free(u->nodes);
    buf_free(&u->baseline);
    buf_free(&u->down_nodes);
}

static struct program_version version_of(struct mp map)
{
    struct program_version v = {.log_format = (uint64_t)mp_i64(mp_get(map, "logFormat"), 0),
                                .knows_upgrades = mp_bool(mp_get(map, "knowsUpgrades"), true)};
    snprintf(v.name, sizeof v.name, "%.*s", STR_ARGS(mp_str(mp_get(map, "version"))));
    snprintf(v.package, sizeof v.package, "%.*s", STR_ARGS(mp_str(mp_get(map, "packageVersion"))));
    return v;
}

/* A legacy process has no such path. Its caller fills in the running version. */
static void member_read(struct upgrade *u, struct upgrade_member *m)
{
    session_answer_auto struct session_answer a = {0};
    *m = (struct upgrade_member){.process = m->process};
    const struct session_call call = {.path = PROCESS_PATH};
    int rc = cluster_process_fetch(&u->cluster, m->process, call, &a, &m->problem);
    const struct mp page = mp_read_buf(&a.packed), problem = mp_path(page, "installed.problem");
    m->is_legacy = session_lacks_path(&a);
    if (rc && !m->is_legacy) return;
    if (!rc && !mp_str(mp_get(page, "instance")).n) {
        error_set(&m->problem, E_INVALID, "its response does not describe a process");
        return;
    }
    m->answers = true;
    m->is_ready = m->is_legacy || mp_bool(mp_get(page, "ready"), false);
    m->problem = (struct error){0};
    if (m->is_legacy) return;
    m->running = version_of(page);
    m->installed = version_of(mp_get(page, "installed"));
    snprintf(m->instance, sizeof m->instance, "%.*s", STR_ARGS(mp_str(mp_get(page, "instance"))));
    if (problem.type == MP_STR) error_set(&m->problem, E_CONFLICT, "%.*s", STR_ARGS(problem.s));
}

/* --- masters --- */

static int master_fetch(struct upgrade *u, struct upgrade_member *m, const char *path,
                        struct session_answer *out, struct error *err)
{
    const struct session_call call = {.path = path, .is_text = strcmp(path, "/readyz") == 0};
    return cluster_process_fetch(&u->cluster, m->process, call, out, err);
}

/* The others may not have heard of a restart yet, so the version comes from the master itself. */
static void master_read_legacy_version(struct upgrade *u, struct upgrade_member *m)
{
    session_answer_auto struct session_answer a = {0};
    m->answers = !master_fetch(u, m, "/logship/status", &a, &m->problem);
    const struct mp own = cluster_process_status(mp_read_buf(&a.packed), m->process);
    snprintf(m->running.name, sizeof m->running.name, "%.*s",
             STR_ARGS(mp_str(mp_get(own, "build"))));
}

/* A linearizable read shows that a voter has a leader, and has caught up with it. */
static int master_check_ready(struct upgrade *u, struct upgrade_member *m, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    const struct mp seen =
        cluster_process_status(cluster_processes_status(&u->cluster), m->process);
    bool is_voter = m->process->role == PROCESS_VOTER;
    int rc = master_fetch(u, m, "/readyz", &a, err);
    if (a.status >= 500) error_set(err, rc, "its check /readyz fails");
    if (!rc && is_voter) rc = master_fetch(u, m, "/logship/digest", &a, err);
    if (rc) return rc;
    if (!(is_voter ? mp_bool(mp_get(seen, "serves"), false) : sites_master_is_ready(seen)) ||
        !mp_is(mp_get(seen, "build"), m->running.name))
        return error_set(err, E_BUSY, "the other masters do not see it as ready yet");
    return 0;
}

static int master_read(struct upgrade *u, struct upgrade_member *m, struct error *err)
{
    member_read(u, m);
    if (m->is_legacy) master_read_legacy_version(u, m);
    m->leads = mp_is(mp_get(cluster_processes_status(&u->cluster), "leader"), m->process->name);
    m->is_ready = m->answers && !master_check_ready(u, m, err);
    if (!m->answers)
        return error_set(err, E_BUSY, "%s does not answer: %s", m->process->label, m->problem.text);
    return m->is_ready ? 0 : error_wrap(err, E_BUSY, "%s is not ready", m->process->label);
}

static bool masters_have_changed(const struct upgrade *u)
{
    const struct mp status = cluster_processes_status(&u->cluster);
    size_t count = mp_get(status, "masters").count;
    mp_each(it, mp_path(status, "sites.masters"))
        count += mp_is(mp_get(it.value, "role"), "follower");
    for (size_t i = 0; i < u->cluster.master_count; i++)
        if (cluster_process_status(status, u->masters[i].process).type == MP_END) return true;
    return count != u->cluster.master_count;
}

int upgrade_read_masters(struct upgrade *u, const struct upgrade_member *spared, struct error *err)
{
    int rc = cluster_processes_refresh(&u->cluster, err);
    if (!rc && masters_have_changed(u))
        rc =
            error_set(err, E_BUSY, "masters were added or removed, or another site has taken over");
    bool has_status = !rc;
    for (struct upgrade_member *m = u->masters; m < u->masters + u->cluster.master_count; m++) {
        struct error why = {0};
        if (!master_read(u, m, &why) || (m == spared && m->answers)) continue;
        if (!rc || (!has_status && !m->answers)) rc = error_set(err, E_BUSY, "%s", why.text);
    }
    return rc;
}

/* --- nodes --- */

static struct str node_agent_version(struct mp node)
{
    return program_version_of_agent(mp_str(mp_path(node, "status.nodeInfo.kubeletVersion")));
}

static bool node_is_marked_ready(struct mp node)
{
    return object_condition_is_true(node, "Ready");
}

static void node_read_with(struct upgrade *u, struct upgrade_member *m, struct mp node)
{
    member_read(u, m);
    m->is_ready &= node_is_marked_ready(node);
    if (m->is_legacy)
        snprintf(m->running.name, sizeof m->running.name, "%.*s",
                 STR_ARGS(node_agent_version(node)));
}

void upgrade_read_node(struct upgrade *u, struct upgrade_member *m)
{
    session_answer_auto struct session_answer a = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", m->process->name);
    struct error why = {0};
    if (session_fetch(u->cluster.api, SESSION_CALL(.path = path, .once = true), &a, &why)) {
        *m = (struct upgrade_member){.process = m->process, .problem = why};
        m->problem.code = a.status == 404 ? E_GONE : E_BUSY;
        return;
    }
    node_read_with(u, m, mp_read_buf(&a.packed));
}

static int keep_node(void *list, struct mp node, struct error *err)
{
    (void)err;
    record_list_add(list, FIELD_VALUE(NULL, node));
    return 0;
}

static int fetch_nodes(struct upgrade *u, struct record_list *list, struct error *err)
{
    return session_list(u->cluster.api, SESSION_CALL(.path = "/api/v1/nodes"),
                        &(struct session_listing){.item = keep_node, .ctx = list}, NULL, err);
}

/* A Node has only the number of its version, so an agent with the masters' number is asked for its build. */
int upgrade_list_older_nodes(struct upgrade *u, const char *version, struct buf *lines,
                             struct error *err)
{
    record_list_auto struct record_list list = {0};
    int rc = fetch_nodes(u, &list, err);
    if (rc) return rc;
    mp_each(it, record_list_end(&list)) {
        struct cluster_process process = cluster_process_of_node(it.value);
        struct upgrade_member m = {.process = &process};
        struct str runs = node_agent_version(it.value);
        if (!runs.p) continue;
        if (!program_version_precedes(runs, version)) {
            if (cluster_node_has_server(it.value) && node_is_marked_ready(it.value))
                member_read(u, &m);
            runs = str_of(m.running.name);
        }
        if (runs.n && !str_is(runs, version))
            buf_printf(lines, "node %s still runs %.*s\n", process.name, STR_ARGS(runs));
    }
    return 0;
}

int upgrade_list_nodes(struct upgrade *u, struct buf *obstacles, struct error *err)
{
    record_list_auto struct record_list list = {0}, down = {0};
    int rc = fetch_nodes(u, &list, err);
    if (rc) return rc;
    const struct mp nodes = record_list_end(&list);
    u->nodes = mem_resize(u->nodes, (nodes.count + 1) * sizeof *u->nodes);
    u->node_count = u->nodes_left_out = u->foreign_nodes = 0;
    mp_each(it, nodes) {
        struct upgrade_node *n = &u->nodes[u->node_count];
        struct error why = {0};
        if (!node_agent_version(it.value).p || !cluster_node_has_server(it.value)) {
            u->foreign_nodes++;
            if (!node_is_marked_ready(it.value))
                record_list_add(&down, FIELD_VALUE(NULL, mp_path(it.value, "metadata.name")));
            continue;
        }
        *n = (struct upgrade_node){.process = cluster_process_of_node(it.value),
                                   .member.process = &n->process,
                                   .was_ready = node_is_marked_ready(it.value)};
        node_read_with(u, &n->member, it.value);
        bool runs = upgrade_member_runs(&n->member, &u->plan.target);
        if (n->was_ready && (!n->member.answers || (runs && !n->member.is_ready))) rc = E_BUSY;
        if (upgrade_member_check(&n->member, &u->plan.target, &why) ||
            (!runs && upgrade_ask_restart(u, &n->member, true, &why))) {
            buf_printf(obstacles, "%s\n", why.text);
            u->nodes_left_out++;
            if (!n->member.is_ready) record_list_add(&down, FIELD_TEXT(NULL, n->process.name));
        } else {
            u->node_count += !runs;
        }
    }
    buf_clear(&u->down_nodes);
    if (u->o->ignores[UPGRADE_CHECK_NODES]) mp_put(&u->down_nodes, record_list_end(&down));
    return rc;
}

/* --- restarts --- */

int upgrade_ask_restart(struct upgrade *u, struct upgrade_member *m, bool is_dry_run,
                        struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf path = BUF_INIT;
    if (m->is_legacy) return 0;
    buf_puts(&path, PROCESS_RESTART_PATH);
    session_put_param(&path, "instance", m->instance);
    session_put_param(&path, "version", u->plan.target.name);
    session_put_param(&path, "dryRun", is_dry_run ? "All" : NULL);
    const struct session_call call = {.method = "POST",
                                      .path = path.data,
                                      .total_ms = RESTART_CALL_MS,
                                      .silence_ms = RESTART_CALL_MS};
    if (!cluster_process_fetch(&u->cluster, m->process, call, &a, err)) return 0;
    /* A process that lacks the path has restarted with a legacy version since it was read. */
    bool lasts = a.status / 100 == 4 && a.status != 429 && !session_lacks_path(&a) &&
                 !mp_is(mp_get(mp_read_buf(&a.packed), "reason"), "Busy");
    return error_wrap(err, lasts ? E_CONFLICT : E_BUSY, "%s cannot restart", m->process->label);
}
