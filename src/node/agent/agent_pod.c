/* Manages the node's pods: it handles the masters' messages about them, starts their steps and probes, and reports
 * their status. */
#include "node/agent/agent_pod.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/agent/agent_admit.h"
#include "node/agent/agent_devices.h"
#include "node/agent/agent_event.h"
#include "node/agent/agent_job.h"
#include "node/agent/agent_static.h"
#include "node/csi/csi.h"
#include "node/host/paths.h"
#include "node/host/seconds.h"
#include "proto/object/pod_claims.h"

#include <stdio.h>

enum {
    GRACE_REMOVED_MS = 30 * 1000,
    /* A client that has changed a pod's spec often reads and writes the pod again at once. Some rely on a kubelet
     * being too slow to conflict with that, so the agent waits this long before it reports the next status. */
    STATUS_HOLD_MS = 200,
};

static struct agent_pod *pod_find(struct agent *a, const struct uid *uid)
{
    return map_get(&a->pods, uid->bytes, sizeof uid->bytes);
}

char *agent_log_dir(const struct agent_pod *p, const char *container)
{
    return mem_printf("%s/%s_%s_%s%s%s", p->agent->logs_dir, p->brief.ns, p->brief.name,
                      p->brief.uid, container ? "/" : "", container ? container : "");
}

void pod_brief_copy(const struct pod_brief *from, struct pod_brief *to)
{
    *to = *from;
    to->ns = mem_strdup(from->ns);
    to->name = mem_strdup(from->name);
    to->body = doc_ref(from->body);
    to->needs = doc_ref(from->needs);
    to->extended_claim = doc_ref(from->extended_claim);
}

void pod_brief_free(struct pod_brief *b)
{
    mem_free(b->ns), mem_free(b->name);
    doc_unref(b->body), doc_unref(b->needs), doc_unref(b->extended_claim);
}

/* --- reports to the masters --- */

static struct node_message pod_message(const struct agent_pod *p, enum node_message_type type)
{
    return (struct node_message){
        .type = type,
        .ns = str_of(p->brief.ns),
        .name = str_of(p->brief.name),
        .uid = p->is_static ? p->mirror : p->uid,
        .revision = p->revision,
    };
}

static void pod_send_status(struct agent_pod *p)
{
    struct buf buf_auto status = BUF_INIT;
    p->info.other_host_ip = p->agent->info.other_address;
    if (p->refused)
        agent_put_refusal(p, &status);
    else
        pod_status_put(&p->info, doc_root(p->brief.body), doc_root(p->master_status),
                       clock_wall_s(), &status);
    bool same =
        status.len == p->reported.len && memcmp(status.data, p->reported.data, status.len) == 0;
    if (!same) {
        struct node_message m = pod_message(p, NODE_MESSAGE_POD_STATUS);
        m.status = (struct str){status.data, status.len};
        master_link_send(&p->agent->link, &m);
        buf_clear(&p->reported);
        buf_append(&p->reported, status.data, status.len);
    }
}

/* Returns whether the terminal phase of a cleaned-up pod still has to be reported. Containers that never started count
 * as failed only after the pod's teardown, and Jobs need that phase to count the pod. */
static bool last_phase_is_due(const struct agent_pod *p)
{
    struct mp phase = mp_get(mp_read(p->reported.data, p->reported.len), "phase");
    return !p->ended_elsewhere && !p->refused && !mp_is(phase, "Failed") &&
           !mp_is(phase, "Succeeded");
}

static void pod_report(struct agent_pod *p)
{
    static const struct uid none;
    if (p->object_removed || !p->agent->link.welcomed || p->sync != p->agent->sync) return;
    if (p->is_static && uid_equal(&p->mirror, &none)) return;
    /* A static pod runs again after a reboot, so its mirror pod must not reach a terminal phase. */
    if (p->is_static && p->worker.failed_reason[0] && p->info.shutting_down) return;
    p->info.holds_devices = agent_devices_held(p);
    if (p->cleaned_up && p->deletion_requested) {
        if (last_phase_is_due(p)) pod_send_status(p);
        /* Keep the Pod object until its volumes are unmounted, because it protects its PersistentVolumeClaims. */
        if (p->unmounting || p->info.holds_devices) return;
        struct node_message m = pod_message(p, NODE_MESSAGE_POD_STOPPED);
        master_link_send(&p->agent->link, &m);
    } else if (!p->ended_elsewhere) {
        pod_send_status(p);
    }
}

/* --- steps --- */

static void pod_on_wake(uv_timer_t *timer)
{
    agent_pod_step(timer->data);
}

/* Grows p->containers to match the pod worker, which gains containers when ephemeral ones are added. */
static void pod_fit_notes(struct agent_pod *p)
{
    unsigned count = p->worker.count;
    if (count <= p->container_count) return;
    p->containers = mem_resize(p->containers, count * sizeof *p->containers);
    memset(p->containers + p->container_count, 0,
           (count - p->container_count) * sizeof *p->containers);
    p->container_count = count;
}

static void wake_by(uint64_t *wake_ms, uint64_t at_ms)
{
    if (*wake_ms == 0 || at_ms < *wake_ms) *wake_ms = at_ms;
}

static uint64_t from_now(const struct agent *a, int64_t at_s)
{
    int64_t left_s = at_s - clock_wall_s();
    return agent_now_ms(a) + (left_s > 0 ? (uint64_t)left_s * 1000 : 0);
}

void agent_pod_fail(struct agent_pod *p, const char *reason, const char *text, unsigned grace_ms)
{
    if (pod_worker_fail(&p->worker, reason, text, grace_ms, agent_now_ms(p->agent)))
        agent_job_interrupt(p);
}

void agent_pod_lost(struct agent_pod *p)
{
    agent_event(p->agent, &p->brief, NULL, false, "SandboxChanged",
                "Pod sandbox changed, it will be killed and re-created.");
    pod_worker_sandbox_lost(&p->worker);
}

/* Fails a pod that has run longer than its activeDeadlineSeconds. */
static void pod_check_deadline(struct agent_pod *p, uint64_t *wake_ms)
{
    struct mp limit = doc_path(p->brief.body, "spec.activeDeadlineSeconds");
    int64_t now_ms = (int64_t)agent_now_ms(p->agent),
            ran_ms = clock_wall_ms() - p->info.started_s * 1000;
    /* The wall clock is read only once, so that a later jump neither ends the pod nor extends its time. */
    if (!p->started_ms) p->started_ms = now_ms - (ran_ms > 0 ? ran_ms : 0);
    if (limit.type != MP_INT || p->worker.failed_reason[0] || pod_worker_is_over(&p->worker))
        return;
    int64_t end_ms = p->started_ms + (limit.i < INT32_MAX ? limit.i : INT32_MAX) * 1000;
    if (now_ms < end_ms) {
        wake_by(wake_ms, (uint64_t)end_ms);
        return;
    }
    static const char text[] = "Pod was active on the node longer than the specified deadline";
    agent_event(p->agent, &p->brief, NULL, false, "DeadlineExceeded", text);
    agent_pod_fail(p, "DeadlineExceeded", text, p->worker.spec_grace_ms);
}

static void pod_begin_probes(struct agent_pod *p, uint64_t *wake_ms)
{
    for (unsigned i = 0; i < p->worker.count; i++) {
        struct worker_container *c = &p->worker.containers[i];
        if (c->state != CONTAINER_RUNNING) continue;
        enum probe_kind kind;
        while ((kind = container_probes_next(&c->probes, p->worker.stopping, agent_now_ms(p->agent),
                                             wake_ms)) != PROBE_KINDS)
            agent_job_probe(p, i, kind);
    }
}

/* Starts an update of the pod's volumes if one is due and no step is running. */
static void pod_begin_refresh(struct agent_pod *p, uint64_t *wake_ms)
{
    if (p->worker.busy || p->worker.stopping || p->worker.sandbox != SANDBOX_READY) return;
    if (p->renew_s && clock_wall_s() >= p->renew_s) p->refresh = true;
    if (p->refresh) {
        /* A refresh is not a step, but it must not run concurrently with one. */
        p->worker.busy = true;
        agent_job_step(p, (struct pod_step){.kind = STEP_NONE});
    } else if (p->renew_s) {
        wake_by(wake_ms, from_now(p->agent, p->renew_s));
    }
}

/* A pod that is stopping is reported at once, because its deletion or the machine's shutdown waits for that. */
static bool pod_holds_status(struct agent_pod *p, uint64_t *wake_ms)
{
    if (p->worker.stopping || p->deletion_requested || agent_now_ms(p->agent) >= p->status_due_ms)
        p->status_due_ms = 0;
    if (p->status_due_ms) wake_by(wake_ms, p->status_due_ms);
    return p->status_due_ms != 0;
}

static void pod_wake_at(struct agent_pod *p, uint64_t wake_ms)
{
    uint64_t now_ms = agent_now_ms(p->agent);
    uv_timer_stop(&p->wake);
    if (wake_ms) uv_timer_start(&p->wake, pod_on_wake, wake_ms > now_ms ? wake_ms - now_ms : 1, 0);
}

void agent_pod_step_soon(struct agent_pod *p)
{
    if (!p->agent->stopping) uv_timer_start(&p->wake, pod_on_wake, 0, 0);
}

void agent_pod_step(struct agent_pod *p)
{
    struct agent *a = p->agent;
    if (a->stopping) {
        /* During shutdown no step starts, but the result of the last one must be saved. */
        agent_pod_save(p);
        return;
    }
    struct pod_step s = {.kind = STEP_NONE};
    bool idle = (p->ended_elsewhere || p->refused) && !p->worker.stopping;
    uint64_t wake_ms = 0;
    if (!p->cleaned_up && !idle) {
        pod_check_deadline(p, &wake_ms);
        s = pod_worker_next(&p->worker, agent_now_ms(a));
        if (s.wake_ms) wake_by(&wake_ms, s.wake_ms);
        if (s.kind != STEP_NONE && s.kind != STEP_GONE) agent_job_step(p, s);
        pod_begin_refresh(p, &wake_ms);
        pod_begin_probes(p, &wake_ms);
    }
    if (s.kind == STEP_GONE) {
        p->cleaned_up = true;
        /* A pod that ended elsewhere has no teardown step that would release its volumes. */
        csi_release(a->csi, str_of(p->brief.uid));
    }
    p->unmounting = p->cleaned_up && csi_is_mounted(a->csi, str_of(p->brief.uid));
    if (p->cleaned_up && p->object_removed) {
        if (p->jobs) return; /* The last job calls this function again. */
        agent_pod_forget(p);
        agent_pod_free(p);
        return;
    }
    if (!pod_holds_status(p, &wake_ms)) pod_report(p);
    pod_wake_at(p, wake_ms);
    agent_pod_save(p);
}

/* --- messages from the masters --- */

struct agent_pod *agent_pod_add(struct agent *a, const struct uid *uid, struct str ns,
                                struct str name, struct doc *body)
{
    struct agent_pod *p = mem_new(struct agent_pod);
    p->agent = a;
    p->uid = *uid;
    uid_text(uid, p->brief.uid);
    p->brief.ns = mem_strndup(ns.p, ns.n);
    p->brief.name = mem_strndup(name.p, name.n);
    p->brief.body = body;
    p->sync = a->sync;
    p->told_ms = agent_now_ms(a);
    pod_worker_init(&p->worker, doc_path(body, "spec"));
    pod_fit_notes(p);
    p->info = (struct pod_info){
        .worker = &p->worker,
        .host_ip = a->info.address,
        .runtime = runtime_name(a->runtime),
        .full_name = mem_printf("%s_%s(%s)", p->brief.name, p->brief.ns, p->brief.uid),
        .started_s = clock_wall_s(),
        .put_devices = agent_devices_put_status,
    };
    uv_timer_init(&a->loop, &p->wake);
    p->wake.data = p;
    map_put(&a->pods, p->uid.bytes, sizeof p->uid.bytes, p);
    return p;
}

static void pod_on_closed(uv_handle_t *handle)
{
    struct agent_pod *p = handle->data;
    pod_worker_free(&p->worker);
    pod_brief_free(&p->brief);
    mem_free((char *)p->info.full_name);
    doc_unref(p->master_status);
    doc_unref(p->desired);
    buf_free(&p->saved);
    buf_free(&p->reported);
    mem_free(p->containers);
    mem_free(p->stats.claims);
    mem_free(p->disks.items);
    lasting_failure_free(&p->publishing);
    mem_free(p);
}

void agent_pod_free(struct agent_pod *p)
{
    map_del(&p->agent->pods, p->uid.bytes, sizeof p->uid.bytes);
    uv_close((uv_handle_t *)&p->wake, pod_on_closed);
}

static void pod_stop(struct agent_pod *p, unsigned grace_ms)
{
    if (pod_worker_stop(&p->worker, grace_ms, agent_now_ms(p->agent))) agent_job_interrupt(p);
}

/* Returns whether the pod's labels or annotations changed, which the files in its volumes can contain. */
static bool pod_files_changed(const struct doc *before, const struct doc *now)
{
    return !mp_same(doc_path(before, "metadata.labels"), doc_path(now, "metadata.labels")) ||
           !mp_same(doc_path(before, "metadata.annotations"),
                    doc_path(now, "metadata.annotations"));
}

static void pod_take_status(struct agent_pod *p, const struct node_message *m)
{
    doc_unref(p->master_status);
    p->master_status = m->status.n ? doc_new(m->status.p, m->status.n) : NULL;
    p->revision = m->revision;
    if (p->info.generation && m->generation > p->info.generation && !p->status_due_ms)
        p->status_due_ms = agent_now_ms(p->agent) + STATUS_HOLD_MS;
    p->info.generation = m->generation;
    p->info.created_s = m->created_s;
    p->info.deleted_s = m->deleted_s;
    p->info.grace_s = m->grace_s;
    p->sync = p->agent->sync;
    /* The next status must be compared with the one that the masters have. */
    buf_clear(&p->reported);
    if (p->master_status) doc_put(p->master_status, &p->reported);
}

void agent_pod_take_claim(struct agent_pod *p, struct mp from)
{
    struct mp claim = mp_get(from, EXTENDED_CLAIM_STATUS);
    if (claim.type == MP_MAP && !p->brief.extended_claim)
        p->brief.extended_claim = doc_new(claim.raw.p, claim.raw.n);
}

static void pod_update(struct agent_pod *p, const struct node_message *m)
{
    /* A pod always references the same set of ConfigMaps and Secrets. If a later message carries none of them, the
     * master could not decrypt a Secret, so the pod keeps the previous contents. */
    bool told = m->needs.n && (mp_read(m->needs.p, m->needs.n).count > 0 || !p->brief.needs);
    struct doc *needs = told ? doc_new(m->needs.p, m->needs.n) : doc_ref(p->brief.needs);
    struct doc *body = doc_new(m->body.p, m->body.n);
    bool changed = needs && p->brief.needs && !doc_equal(needs, p->brief.needs);
    bool first = p->brief.needs == NULL;
    if (changed || (first && needs) || pod_files_changed(p->brief.body, body)) p->refresh = true;
    doc_unref(p->brief.needs);
    p->brief.needs = needs;
    pod_take_status(p, m);
    agent_pod_take_claim(p, doc_root(p->master_status));
    agent_resize_take(p, body);
    pod_fit_notes(p);
    if (changed || first) pod_worker_retry(&p->worker);
}

void agent_pod_mirrored(struct agent_pod *p, const struct node_message *m)
{
    p->mirror = m->uid;
    pod_take_status(p, m);
    agent_pod_step(p);
}

/* Returns the message for the Event about a rejection, which lacks the first words of the message in the status. */
static const char *refusal_cause(const struct pod_refusal *why)
{
    static const char prefix[] = "Pod was rejected: ";
    return why->text + (str_starts(str_of(why->text), prefix) ? strlen(prefix) : 0);
}

void agent_pod_on_desired_state(struct agent *a, const struct node_message *m)
{
    if (agent_static_on_desired_state(a, m)) return;
    struct agent_pod *p = pod_find(a, &m->uid);
    if (!p) {
        struct pod_refusal why = {0};
        bool refused = agent_refuses(a, m, &why);
        p = agent_pod_add(a, &m->uid, m->ns, m->name, doc_new(m->body.p, m->body.n));
        struct mp phase = mp_get(mp_read(m->status.p, m->status.n), "phase");
        p->ended_elsewhere = mp_is(phase, "Succeeded") || mp_is(phase, "Failed");
        p->refused = refused;
        p->refusal = why;
        if (refused) agent_event(a, &p->brief, NULL, true, why.reason, refusal_cause(&why));
        if (p->ended_elsewhere || p->refused)
            p->worker.sandbox = SANDBOX_REMOVED;
        else
            pod_worker_restore_counts(&p->worker, mp_read(m->status.p, m->status.n));
    }
    pod_update(p, m);
    if (m->deleted_s != 0) {
        p->deletion_requested = true;
        pod_stop(p, seconds_to_ms(m->grace_s));
    }
    struct mp phase = mp_get(doc_root(p->master_status), "phase");
    bool failed_by_others =
        mp_is(phase, "Failed") && strcmp(pod_worker_phase(&p->worker), "Failed") != 0;
    if (failed_by_others && !p->ended_elsewhere) {
        /* The pod was evicted, so stop it and no longer report its status. */
        p->ended_elsewhere = true;
        pod_stop(p, GRACE_REMOVED_MS);
    }
    agent_pod_step(p);
}

void agent_pod_on_removed(struct agent *a, const struct uid *uid)
{
    struct agent_pod *p = pod_find(a, uid);
    if (!p) { /* The UID may be that of a mirror pod. */
        agent_static_on_removed(a, uid);
        return;
    }
    p->object_removed = true;
    unsigned spec_ms = p->worker.spec_grace_ms;
    unsigned grace = p->worker.stopping      ? p->worker.grace_ms
                     : spec_ms < 3600 * 1000 ? spec_ms
                                             : GRACE_REMOVED_MS;
    pod_stop(p, grace);
    agent_pod_step(p);
}

void agent_pod_on_resend_status(struct agent *a, const struct uid *uid)
{
    struct agent_pod *p = pod_find(a, uid);
    if (!p) return;
    buf_clear(&p->reported);
    uv_timer_start(&p->wake, pod_on_wake, 500, 0);
}

void agent_pod_note_wait(struct agent *a, const char *uid, const char *container, const char *text)
{
    struct uid id;
    struct agent_pod *p = uid_parse(str_of(uid), &id) ? pod_find(a, &id) : NULL;
    if (p && pod_worker_set_waiting_message(&p->worker, container, text)) agent_pod_step(p);
}

void agent_pods_on_all_sent(struct agent *a)
{
    struct agent_pod *p;
    a->synced = a->sync;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        if (p->sync == a->sync || p->is_static) continue;
        struct uid uid = p->uid;
        p->sync = a->sync;
        agent_pod_on_removed(a, &uid);
    }
}
