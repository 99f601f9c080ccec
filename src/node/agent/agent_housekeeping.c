/* The maintenance that the agent does every ten seconds: it rotates logs, removes unused images, detects resource
 * pressure, and evicts pods to relieve it. */
#include "node/agent/agent_periodic.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/agent/agent_counts.h"
#include "node/agent/agent_event.h"
#include "node/agent/agent_pod.h"
#include "node/runtime/housekeeping.h"
#include "proto/object/pod_resources.h"

#include <stdio.h>

enum {
    COLLECT_MS = 5 * 60 * 1000, /* The interval between image garbage collections. */
    RECLAIM_MS = 60 * 1000,
    EVICT_GRACE_MS = 1000,
    PID_LIMITS_MS = 500, /* The time that one run spends on the limits of smaller pods. */
};

struct housekeeping_container {
    char name[64], id[WORKER_ID];
    unsigned attempt;
    int64_t disk; /* The bytes in the container's writable layer, or -1 if unknown. */
};

/* A copy of a running pod for the worker thread, together with the pod's measured usage. */
struct housekeeping_pod {
    struct uid uid;
    struct pod_brief brief;
    struct housekeeping_container *containers;
    size_t count;
    int64_t memory, disk, pids;
    char *full_volume;
    struct agent_stats stats;
};

struct housekeeping {
    uv_work_t work;
    struct agent *agent;
    struct housekeeping_pod *pods;
    size_t count;
    /* Whether this run checks for unused images (collect) and for released volumes (reclaim). */
    bool collect, reclaim;
    /* Some pod has a limit on its disk usage, so this run measures the disk usage of pods and enforces the limits. */
    bool disk;
    struct eviction_limits limits;
    struct pressures pressures;
    struct machine_state machine;
    struct pid_usage pids;
    struct buf images; /* The Node's status.images. It is empty if they could not be listed. */
    enum eviction_signal scarce;
    uint64_t now_ms;
};

static void ignore_event(void *ctx, const char *container, bool warning, const char *reason,
                         const char *text)
{
    (void)ctx, (void)container, (void)warning, (void)reason, (void)text;
}

/* --- on the worker thread --- */

static void measure_disk(struct housekeeping *u)
{
    struct container_disk *disks;
    size_t count;
    struct map by_id = {0};
    if (runtime_list_disk(u->agent->runtime, &disks, &count, NULL) < 0) return;
    for (size_t i = 0; i < count; i++) map_put(&by_id, disks[i].id, strlen(disks[i].id), &disks[i]);
    for (size_t i = 0; i < u->count; i++) {
        struct housekeeping_pod *p = &u->pods[i];
        const struct runtime_pod pod = {
            .runtime = u->agent->runtime, .brief = &p->brief, .event = ignore_event};
        p->disk = runtime_pod_disk(&pod, &p->full_volume);
        for (size_t k = 0; k < p->count; k++) {
            struct housekeeping_container *c = &p->containers[k];
            const struct container_disk *d = map_get(&by_id, c->id, strlen(c->id));
            c->disk = d ? d->bytes : -1;
            if (d) p->disk += d->bytes;
        }
    }
    map_free(&by_id);
    mem_free(disks);
}

static void limit_pids(struct housekeeping *u)
{
    const struct runtime *r = u->agent->runtime;
    int64_t largest = 0;
    runtime_pid_usage(r, &u->pids);
    for (size_t i = 0; i < u->count; i++) {
        u->pods[i].pids = runtime_pod_pids(r, &u->pods[i].brief);
        if (u->pods[i].pids > largest) largest = u->pods[i].pids;
    }
    /* With systemd, each change runs a command. The pods that miss their turn are likely to have it next time. */
    uint64_t began_ms = clock_now_ms();
    for (size_t i = 0; i < u->count; i++) {
        const struct housekeeping_pod *p = &u->pods[(began_ms + i) % u->count];
        if (p->pids == largest || clock_now_ms() - began_ms < PID_LIMITS_MS)
            runtime_limit_pod_pids(r, &p->brief, &u->pids, p->pids == largest);
    }
}

static void housekeeping_run(uv_work_t *work)
{
    struct housekeeping *u = work->data;
    struct runtime *r = u->agent->runtime;
    for (size_t i = 0; i < u->count; i++) {
        struct housekeeping_pod *p = &u->pods[i];
        const struct runtime_pod pod = {.runtime = r, .brief = &p->brief, .event = ignore_event};
        for (size_t k = 0; k < p->count; k++) {
            const struct housekeeping_container *c = &p->containers[k];
            runtime_rotate_log(&pod, c->name, c->attempt, c->id);
        }
        p->stats.claim_count = runtime_pod_claims(&pod, &p->stats.claims);
    }
    runtime_update_cgroups(r);
    limit_pids(u);
    if (u->reclaim) runtime_reclaim_volumes(r);
    runtime_machine_state(r, &u->machine);
    u->scarce = pressures_update(&u->pressures, &u->limits, &u->machine, u->now_ms);
    bool disk =
        u->scarce == SIGNAL_DISK || u->scarce == SIGNAL_INODES || u->scarce == SIGNAL_IMAGE_DISK;
    if (u->collect || disk) runtime_collect_images(r, disk);
    if (disk) {
        /* Check the pressure again, because removing images may have freed enough space. */
        runtime_machine_state(r, &u->machine);
        u->scarce = pressures_update(&u->pressures, &u->limits, &u->machine, u->now_ms);
    }
    if (u->disk || disk) measure_disk(u);
    runtime_put_images(r, &u->images);
}

/* --- on the loop thread --- */

static void pod_evict(struct agent_pod *p, unsigned grace_ms, const char *text)
{
    trace_warn("node", "evicting pod %s/%s: %s", p->brief.ns, p->brief.name, text);
    agent_event(p->agent, &p->brief, NULL, true, "Evicted", text);
    agent_pod_fail(p, "Evicted", text, grace_ms);
    agent_pod_step(p);
}

static int64_t pod_amount(const struct pod_brief *b, const char *which, const char *resource)
{
    return amount_of_pod(doc_path(b->body, "spec"), which, str_of(resource)).milli / 1000;
}

static char *container_over_limit(const struct housekeeping_pod *p)
{
    for (size_t i = 0; i < p->count; i++) {
        const struct housekeeping_container *c = &p->containers[i];
        mp_each(it, doc_path(p->brief.body, "spec.containers")) {
            struct amount limit = amount_of_container(it.value, "limits", STR("ephemeral-storage"));
            if (!limit.given || !mp_is(mp_get(it.value, "name"), c->name)) continue;
            if (c->disk <= limit.milli / 1000) continue;
            return mem_printf("Container %s exceeded its local ephemeral storage limit \"%.*s\". ",
                              c->name, STR_ARGS(limit.like));
        }
    }
    return NULL;
}

static char *volume_over_limit(const struct housekeeping_pod *p)
{
    struct str limit = {0};
    mp_each(it, doc_path(p->brief.body, "spec.volumes"))
        if (mp_is(mp_get(it.value, "name"), p->full_volume))
            limit = mp_str(mp_path(it.value, "emptyDir.sizeLimit"));
    return mem_printf("Usage of EmptyDir volume \"%s\" exceeds the limit \"%.*s\". ",
                      p->full_volume, STR_ARGS(limit));
}

/* Evicts the pod if its disk usage exceeds the limit of an emptyDir volume, of the pod or of a container. */
static void check_disk_limits(struct agent *a, const struct housekeeping_pod *p)
{
    struct agent_pod *pod = map_get(&a->pods, p->uid.bytes, sizeof p->uid.bytes);
    int64_t limit = pod_amount(&p->brief, "limits", "ephemeral-storage");
    mem_auto char *text = NULL;
    if (!pod || pod->worker.failed_reason[0]) return;
    if (p->full_volume)
        text = volume_over_limit(p);
    else if (limit && p->disk > limit)
        text = mem_printf("Pod ephemeral local storage usage exceeds the total limit of containers "
                          "%lld. ",
                          (long long)limit);
    else
        text = container_over_limit(p);
    if (!text) return;
    agent_count_evictions(p->full_volume             ? "emptydirfs.limit"
                          : limit && p->disk > limit ? "ephemeralpodfs.limit"
                                                     : "ephemeralcontainerfs.limit",
                          1);
    pod_evict(pod, 0, text);
}

static struct eviction_candidate candidate_of(const struct housekeeping_pod *p,
                                              enum eviction_signal signal)
{
    return (struct eviction_candidate){
        .priority = mp_i64(doc_path(p->brief.body, "spec.priority"), 0),
        .used = signal == SIGNAL_MEMORY      ? p->memory
                : signal == SIGNAL_PROCESSES ? p->pids
                                             : p->disk,
        .requested = pod_amount(&p->brief, "requests", eviction_resource(signal)),
    };
}

static void evict_for(struct agent *a, const struct housekeeping_pod *p,
                      enum eviction_signal signal)
{
    struct agent_pod *pod = map_get(&a->pods, p->uid.bytes, sizeof p->uid.bytes);
    const struct eviction_candidate candidate = candidate_of(p, signal);
    if (!pod || pod->worker.failed_reason[0]) return;
    mem_auto char *text = eviction_message(signal, &candidate);
    agent_count_evictions(eviction_signal_name(signal), 1);
    pod_evict(pod, EVICT_GRACE_MS, text);
}

static void evict_one(struct agent *a, const struct housekeeping *u)
{
    mem_auto struct eviction_candidate *list = mem_zalloc((u->count + 1) * sizeof *list);
    for (size_t i = 0; i < u->count; i++) list[i] = candidate_of(&u->pods[i], u->scarce);
    int chosen = eviction_choose(list, u->count);
    if (chosen >= 0) evict_for(a, &u->pods[chosen], u->scarce);
}

/* Evicts the pod with the most process IDs if the pods together have run out of them and it is to blame. Priorities do
 * not count here, because evicting a small pod would only let the leak grow. Returns whether there was such a pod. */
static bool evict_pid_leak(struct agent *a, const struct housekeeping *u)
{
    const struct housekeeping_pod *largest = NULL;
    int64_t evictable = 0;
    for (size_t i = 0; i < u->count; i++) {
        const struct housekeeping_pod *p = &u->pods[i];
        if (candidate_of(p, SIGNAL_PROCESSES).priority >= POD_CRITICAL_PRIORITY) continue;
        if (!largest || p->pids > largest->pids) largest = p;
        evictable += p->pids;
    }
    if (!largest || !pid_limits_blames(&a->pids, &u->pids, largest->pids, evictable)) return false;
    evict_for(a, largest, SIGNAL_PROCESSES);
    return true;
}

static void note_pressures(struct agent *a, const struct housekeeping *u)
{
    bool changed = false;
    a->pressures = u->pressures;
    for (int i = 0; i < PRESSURES; i++) {
        bool holds = pressure_holds(&a->pressures, (enum pressure)i, u->now_ms);
        changed = changed || holds != a->info.pressure[i];
        a->info.pressure[i] = holds;
    }
    if (changed) agent_send_node_status(a);
}

static void note_images(struct agent *a, const struct housekeeping *u)
{
    if (!u->images.len || str_eq(buf_str(&u->images), buf_str(&a->images))) return;
    buf_clear(&a->images);
    buf_append(&a->images, u->images.data, u->images.len);
    a->info.images = mp_read_buf(&a->images);
    agent_send_node_status_unchanged(a);
}

static void take_stats(struct agent *a, struct housekeeping_pod *p)
{
    struct agent_pod *pod = map_get(&a->pods, p->uid.bytes, sizeof p->uid.bytes);
    if (!pod) return;
    struct agent_stats old = pod->stats;
    pod->stats = p->stats;
    p->stats = old;
}

static void housekeeping_free(struct housekeeping *u)
{
    for (size_t i = 0; i < u->count; i++) {
        pod_brief_free(&u->pods[i].brief);
        mem_free(u->pods[i].containers);
        mem_free(u->pods[i].full_volume);
        mem_free(u->pods[i].stats.claims);
    }
    buf_free(&u->images);
    mem_free(u->pods);
    mem_free(u);
}

static void housekeeping_done(uv_work_t *work, int status)
{
    (void)status;
    struct housekeeping *u = work->data;
    struct agent *a = u->agent;
    a->jobs--;
    a->tidying = false;
    if (!a->stopping) {
        note_pressures(a, u);
        note_images(a, u);
        for (size_t i = 0; i < u->count; i++) take_stats(a, &u->pods[i]);
        for (size_t i = 0; u->disk && i < u->count; i++) check_disk_limits(a, &u->pods[i]);
        if (!evict_pid_leak(a, u) && u->scarce != SIGNALS) evict_one(a, u);
    }
    housekeeping_free(u);
}

/* Adds a copy of a running pod to the job. Returns true if the pod has a limit on its disk usage. */
static bool housekeeping_add(struct housekeeping *u, const struct agent_pod *p)
{
    struct housekeeping_pod *to = &u->pods[u->count++];
    to->uid = p->uid;
    pod_brief_copy(&p->brief, &to->brief);
    to->containers = mem_zalloc((p->worker.count + 1) * sizeof *to->containers);
    for (unsigned i = 0; i < p->worker.count; i++) {
        const struct worker_container *c = &p->worker.containers[i];
        struct container_usage used;
        if (c->state != CONTAINER_RUNNING) continue;
        struct housekeeping_container *copy = &to->containers[to->count++];
        snprintf(copy->name, sizeof copy->name, "%s", c->name);
        snprintf(copy->id, sizeof copy->id, "%s", c->id);
        copy->attempt = c->restarts;
        if (runtime_measure(p->agent->runtime, &p->brief, c->id, &used))
            to->memory += (int64_t)used.memory;
    }
    bool limited = pod_amount(&p->brief, "limits", "ephemeral-storage") > 0;
    mp_each(it, doc_path(p->brief.body, "spec.volumes"))
        limited = limited || mp_path(it.value, "emptyDir.sizeLimit").type != MP_END;
    return limited;
}

void agent_housekeeping(struct agent *a)
{
    uint64_t now_ms = agent_now_ms(a);
    struct agent_pod *p;
    if (a->tidying || a->stopping) return;
    struct housekeeping *u = mem_new(struct housekeeping);
    u->work.data = u;
    u->agent = a;
    u->now_ms = now_ms;
    u->limits = a->limits;
    u->pressures = a->pressures;
    u->collect = now_ms - a->collected_ms >= COLLECT_MS;
    if (u->collect) a->collected_ms = now_ms;
    u->reclaim = now_ms - a->reclaimed_ms >= RECLAIM_MS;
    if (u->reclaim) a->reclaimed_ms = now_ms;
    u->pods = mem_zalloc((a->pods.count + 1) * sizeof *u->pods);
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        if (p->worker.sandbox == SANDBOX_READY && !p->worker.stopping && housekeeping_add(u, p))
            u->disk = true;
    }
    a->tidying = true;
    a->jobs++;
    uv_queue_work(&a->loop, &u->work, housekeeping_run, housekeeping_done);
}
