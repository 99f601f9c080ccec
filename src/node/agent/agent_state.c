/* Saves pods to files, so that a restarted agent can take over their containers.
 *
 * A file holds the state that the masters cannot send again: which containers are running, how often they have
 * restarted, and how they exited. It never holds the contents of Secrets, because the masters send those again. */
#include "node/agent/agent_pod.h"

#include "base/trace.h"
#include "node/agent/agent_network.h"
#include "node/agent/agent_periodic.h"
#include "node/host/paths.h"
#include "node/runtime/node_files.h"
#include "proto/object/pod_claims.h"
#include "proto/record/layout.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>

static const struct record_layout end_layout = LAYOUT_MAP(
    container_end, MEMBER(container_end, code, "code"), MEMBER(container_end, reason, "reason"),
    MEMBER(container_end, message, "message"), MEMBER(container_end, started_s, "started"),
    MEMBER(container_end, finished_s, "finished"), MEMBER(container_end, id, "id"));

#define RESOURCE(member, name) MEMBER(worker_resources, member, name)
static const struct record_layout resources_layout = LAYOUT_MAP(
    worker_resources, RESOURCE(request[RESIZABLE_CPU], "cpu request"),
    RESOURCE(request[RESIZABLE_MEMORY], "memory request"),
    RESOURCE(limit[RESIZABLE_CPU], "cpu limit"), RESOURCE(limit[RESIZABLE_MEMORY], "memory limit"),
    RESOURCE(pod_limit[RESIZABLE_CPU], "pod cpu limit"),
    RESOURCE(pod_limit[RESIZABLE_MEMORY], "pod memory limit"));

#define CONTAINER(member, name) MEMBER(worker_container, member, name)
static const struct record_layout container_layout = LAYOUT_MAP(
    worker_container, CONTAINER(name, "name"), CONTAINER(state, "state"),
    CONTAINER(restarts, "restarts"), CONTAINER(id, "id"), CONTAINER(image_id, "image"),
    CONTAINER(image, "image name"), CONTAINER(started_s, "started"), CONTAINER(reason, "reason"),
    CONTAINER(wanted, "wanted image"), CONTAINER(again, "again"), CONTAINER(backoff_ms, "backoff"),
    CONTAINER(user, "user"), CONTAINER(recursive_read_only, "recursive read-only"),
    MEMBER_STRUCT(worker_container, sizes.actual, &resources_layout, "resources"));

static const struct record_layout condition_layout = LAYOUT_MAP(
    pod_condition_state, MEMBER(pod_condition_state, set, "set"),
    MEMBER(pod_condition_state, value, "value"), MEMBER(pod_condition_state, since_s, "since"));

#define POD(member, name)           MEMBER(agent_pod, member, name)
#define POD_CONDITION(member, name) MEMBER_STRUCT(agent_pod, info.member, &condition_layout, name)
static const struct record_layout pod_layout = LAYOUT_MAP(
    agent_pod, POD(brief.ip, "ip"), POD(brief.more_ips, "more ips"),
    POD(brief.sandbox, "sandbox id"), POD(worker.sandboxes, "sandboxes"),
    POD(worker.initialized, "is initialized"), POD(worker.failed_reason, "failed reason"),
    POD(worker.failed_message, "failed message"), POD(revision, "revision"),
    POD(info.started_s, "started"), POD(worker.sandbox, "sandbox"), POD(ended_elsewhere, "ended"),
    POD(deletion_requested, "deleted"), POD(is_static, "static"), POD(worker.stopping, "stopping"),
    POD(worker.grace_ms, "grace"), POD_CONDITION(sandbox, "has sandbox"),
    POD_CONDITION(disrupted, "disrupted"), POD_CONDITION(initialized, "initialized"),
    POD_CONDITION(containers_ready, "containers ready"), POD_CONDITION(ready, "ready"),
    POD(worker.resize.due, "resizing"), POD(info.resize_generation, "resize generation"),
    POD(info.resize_since_s, "resize since"), POD(info.created_s, "created"),
    POD(info.deleted_s, "deleted at"), POD(info.grace_s, "deletion grace"),
    POD(worker.restarting_all, "restarting all"), POD_CONDITION(restarting_all, "all restarting"),
    MEMBER_STRUCT(agent_pod, worker.sizes.actual, &resources_layout, "resources"));

#define FIELD_END_OF_RUN(name, end)                                                                \
    FIELD_MAP(name, FIELD_IF((end)->known, FIELD_MEMBERS(&end_layout, end)))

static void put_pod(const struct agent_pod *p, struct buf *out)
{
    record_list_auto struct record_list containers = {0};
    for (unsigned i = 0; i < p->worker.count; i++) {
        const struct worker_container *c = &p->worker.containers[i];
        record_list_add(&containers,
                        RECORD(FIELD_MEMBERS(&container_layout, c),
                               FIELD_BOOL("has started", container_has_started(&c->probes)),
                               FIELD_BOOL("ready", container_is_ready(&c->probes)),
                               FIELD_END_OF_RUN("end", &c->end),
                               FIELD_END_OF_RUN("last", &c->last)));
    }
    record_write(out, RECORD(FIELD_TEXT("ns", p->brief.ns), FIELD_TEXT("name", p->brief.name),
                             FIELD_TEXT("uid", p->brief.uid), FIELD_MEMBERS(&pod_layout, p),
                             FIELD_VALUE("body", doc_root(p->brief.body)),
                             OMIT_EMPTY(FIELD_VALUE(EXTENDED_CLAIM_STATUS,
                                                    doc_root(p->brief.extended_claim))),
                             FIELD_LIST("containers", &containers)));
}

static char *state_file(const struct agent_pod *p)
{
    return mem_printf("%s/%s", p->agent->pods_dir, p->brief.uid);
}

void agent_pod_save(struct agent_pod *p)
{
    struct buf buf_auto now = BUF_INIT;
    struct error err = {0};
    /* A rejection is not saved until the masters have recorded it, so that a new agent decides again. */
    if (p->refused && !p->ended_elsewhere) return;
    /* The termination of a static pod by a shutdown is not saved, so that the pod runs again after the reboot. */
    if (p->is_static && p->info.shutting_down) return;
    put_pod(p, &now);
    if (now.len == p->saved.len && memcmp(now.data, p->saved.data, now.len) == 0) return;
    mem_auto char *file = state_file(p);
    if (path_replace(file, (struct str){now.data, now.len}, 0600, &err) < 0) {
        trace_error("node", "%s", err.text);
        return;
    }
    buf_clear(&p->saved);
    buf_append(&p->saved, now.data, now.len);
}

void agent_pod_forget(struct agent_pod *p)
{
    mem_auto char *file = state_file(p), *logs = agent_log_dir(p, NULL);
    (void)remove(file);
    node_files_forget(p->agent->dir, p->brief.uid);
    path_remove_tree(logs);
}

/* --- loading; unreadable fields are skipped, because files from older versions lack some --- */

/* Files of older versions lack some members, which keep their defaults. */
static void get_members(const struct record_layout *layout, struct mp m, void *to)
{
    struct error err = {0};
    if (m.type == MP_MAP && m.count && record_read(layout, m, to, &err))
        trace_debug("node", "using a default in the saved state of a pod: %s", err.text);
}

static void get_end(struct mp m, struct container_end *end)
{
    *end = (struct container_end){.known = mp_get(m, "code").type == MP_INT};
    get_members(&end_layout, m, end);
}

static void get_container(struct mp m, struct pod_worker *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        if (!mp_is(mp_get(m, "name"), c->name)) continue;
        c->wanted[0] = '\0'; /* The wanted image is unknown unless the file has it. */
        get_members(&container_layout, m, c);
        if (c->state != CONTAINER_RUNNING && c->state != CONTAINER_ENDED)
            c->state = CONTAINER_WAITING;
        get_end(mp_get(m, "end"), &c->end);
        get_end(mp_get(m, "last"), &c->last);
        container_probes_resume(&c->probes, mp_bool(mp_get(m, "has started"), true),
                                mp_bool(mp_get(m, "ready"), false));
    }
}

static void load_sandbox(struct agent_pod *p)
{
    struct pod_worker *w = &p->worker;
    snprintf(w->ip, sizeof w->ip, "%s", p->brief.ip);
    snprintf(w->more_ips, sizeof w->more_ips, "%s", p->brief.more_ips);
    if (w->sandbox > SANDBOX_RELEASED) w->sandbox = SANDBOX_NONE;
    p->refresh = w->sandbox == SANDBOX_READY;
    /* A sandbox without an ID comes from an older version that did not use CRI. Its containers were killed at
     * startup. */
    if (w->sandbox == SANDBOX_READY && !p->brief.sandbox[0]) pod_worker_sandbox_lost(w);
    if (w->sandbox == SANDBOX_NONE) w->ip[0] = w->more_ips[0] = '\0';
    if (w->sandbox == SANDBOX_READY) agent_host_ports_recall(p);
}

static void load_pod(struct agent *a, struct mp m)
{
    struct uid uid;
    struct mp body = mp_get(m, "body");
    struct str ns = mp_str(mp_get(m, "ns")), name = mp_str(mp_get(m, "name"));
    if (!uid_parse(mp_str(mp_get(m, "uid")), &uid) || body.type != MP_MAP || !ns.n || !name.n)
        return;
    struct agent_pod *p = agent_pod_add(a, &uid, ns, name, doc_new(body.raw.p, body.raw.n));
    p->told_ms = 0;
    agent_pod_take_claim(p, m);
    get_members(&pod_layout, m, p);
    /* The flag is cleared here so that pod_worker_stop restarts the grace period below. */
    bool stopping = p->worker.stopping;
    p->worker.stopping = false;
    mp_each(it, mp_get(m, "containers")) {
        get_container(it.value, &p->worker);
    }
    load_sandbox(p);
    if (stopping) pod_worker_stop(&p->worker, p->worker.grace_ms, agent_now_ms(a));
}

static bool names_pod(const struct dirent *entry)
{
    return strlen(entry->d_name) == UID_TEXT - 1;
}

bool node_has_pods(const char *dir)
{
    mem_auto char *path = mem_printf("%s/" AGENT_PODS_DIR, dir);
    DIR *pods = opendir(path);
    if (!pods) return errno != ENOENT;
    bool any = false;
    for (struct dirent *entry; !any && (entry = readdir(pods));) any = names_pod(entry);
    closedir(pods);
    return any;
}

void agent_load(struct agent *a)
{
    DIR *dir = opendir(a->pods_dir);
    struct dirent *entry;
    while (dir && (entry = readdir(dir))) {
        if (!names_pod(entry)) continue;
        struct buf buf_auto bytes = BUF_INIT;
        struct error err = {0};
        mem_auto char *file = mem_printf("%s/%s", a->pods_dir, entry->d_name);
        if (path_read(file, &bytes, &err) < 0 || !mp_valid(bytes.data, bytes.len)) {
            trace_warn("node", "%s: cannot be read; the pod is treated as unknown", file);
            continue;
        }
        load_pod(a, mp_read(bytes.data, bytes.len));
    }
    if (dir) closedir(dir);
    trace_info("node", "took over %zu pods from the agent's previous run", a->pods.count);
    agent_poll(a);
    struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) agent_pod_step(p);
}
