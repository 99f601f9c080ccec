#include "node/pod/pod_worker.h"

#include "base/mem.h"
#include "node/host/seconds.h"
#include "proto/object/containers.h"

#include <stdio.h>
#include <string.h>

/* A sidecar gets at least this long to stop, even if other containers used up the grace period. */
enum { SIDECAR_GRACE_MS = 2000 };

static void name_copy(char *to, size_t n, struct str from)
{
    snprintf(to, n, "%.*s", STR_ARGS(from));
}

static void worker_add_container(struct pod_worker *w, struct mp pod, struct mp spec,
                                 enum container_kind kind)
{
    w->containers = mem_resize(w->containers, (w->count + 1) * sizeof *w->containers);
    struct worker_container *c = &w->containers[w->count++];
    *c = (struct worker_container){.kind = kind, .policy = restart_policy_of(spec, pod)};
    struct str rules = mp_get(spec, "restartPolicyRules").raw;
    if (rules.n) c->rules = mp_whole(mem_copy(rules.p, rules.n), rules.n);
    name_copy(c->name, sizeof c->name, mp_str(mp_get(spec, "name")));
    container_probes_init(&c->probes, spec);
}

void pod_worker_init(struct pod_worker *w, struct mp spec)
{
    *w = (struct pod_worker){0};
    int64_t grace_s = mp_i64(mp_get(spec, "terminationGracePeriodSeconds"), 30);
    w->spec_grace_ms = seconds_to_ms(grace_s);
    mp_each(it, mp_get(spec, "initContainers")) {
        bool stays = mp_is(mp_get(it.value, "restartPolicy"), "Always");
        worker_add_container(w, spec, it.value, stays ? CONTAINER_SIDECAR : CONTAINER_INIT);
    }
    w->init_count = w->count;
    mp_each(it, mp_get(spec, "containers")) {
        worker_add_container(w, spec, it.value, CONTAINER_MAIN);
    }
    w->main_count = w->count - w->init_count;
    (void)pod_worker_allocate(w, spec);
    w->sizes.actual = w->sizes.allocated;
    for (unsigned i = 0; i < w->count; i++)
        w->containers[i].sizes.actual = w->containers[i].sizes.allocated;
    pod_worker_update(w, spec);
}

void pod_worker_free(struct pod_worker *w)
{
    for (unsigned i = 0; i < w->count; i++) mem_free((char *)w->containers[i].rules.raw.p);
    mem_free(w->containers);
    *w = (struct pod_worker){0};
}

static struct worker_container *worker_find(struct pod_worker *w, struct str name)
{
    for (unsigned i = 0; i < w->count; i++) {
        if (str_is(name, w->containers[i].name)) return &w->containers[i];
    }
    return NULL;
}

/* Records the image that the spec names. A new image resets the backoff, and restarts a running container. */
static void container_take_image(struct worker_container *c, struct str image)
{
    bool changed = c->wanted[0] && !str_is(image, c->wanted);
    name_copy(c->wanted, sizeof c->wanted, image);
    if (changed) c->backoff_ms = 0, c->retry_ms = 0;
    if (c->state != CONTAINER_RUNNING || !c->image[0] || str_is(image, c->image)) return;
    c->must_end = c->again = true;
    c->end_grace_s = -1;
    snprintf(c->end_why, sizeof c->end_why, "Container %s definition changed, will be restarted",
             c->name);
}

static void worker_take_images(struct pod_worker *w, struct mp spec)
{
    pod_each_container(it, spec) {
        struct worker_container *c = worker_find(w, mp_str(mp_get(it.value, "name")));
        if (c) container_take_image(c, mp_str(mp_get(it.value, "image")));
    }
}

void pod_worker_update(struct pod_worker *w, struct mp spec)
{
    worker_take_images(w, spec);
    pod_worker_resize(w, spec);
    mp_each(it, mp_get(spec, "ephemeralContainers")) {
        if (!worker_find(w, mp_str(mp_get(it.value, "name"))))
            worker_add_container(w, spec, it.value, CONTAINER_EPHEMERAL);
    }
}

/* --- the pod's state --- */

bool worker_container_restarts(const struct pod_worker *w, const struct worker_container *c)
{
    if (c->again) return true;
    if (c->kind == CONTAINER_EPHEMERAL) return false;
    if (w->restarting_all) return true;
    if (c->kind == CONTAINER_INIT && c->end.code == 0) return false;
    return restart_action(c->policy, c->rules, c->end.code) != ON_EXIT_STAY;
}

bool worker_container_started(const struct worker_container *c)
{
    return c->state == CONTAINER_RUNNING && container_has_started(&c->probes);
}

bool worker_container_ready(const struct worker_container *c)
{
    if (c->kind == CONTAINER_INIT) return c->state == CONTAINER_ENDED && c->end.code == 0;
    return c->state == CONTAINER_RUNNING && container_is_ready(&c->probes);
}

static bool init_is_done(const struct worker_container *c)
{
    return c->kind == CONTAINER_SIDECAR ? worker_container_started(c) : worker_container_ready(c);
}

bool pod_worker_initialized(const struct pod_worker *w)
{
    for (unsigned i = 0; i < w->init_count && !w->initialized; i++) {
        if (!init_is_done(&w->containers[i])) return false;
    }
    return true;
}

bool pod_worker_ready(const struct pod_worker *w)
{
    for (unsigned i = 0; i < w->init_count + w->main_count; i++) {
        const struct worker_container *c = &w->containers[i];
        if (c->kind != CONTAINER_INIT && !worker_container_ready(c)) return false;
    }
    return w->main_count > 0;
}

static bool worker_any_running(const struct pod_worker *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        if (w->containers[i].state == CONTAINER_RUNNING) return true;
    }
    return false;
}

static bool init_has_failed(const struct pod_worker *w)
{
    for (unsigned i = 0; i < w->init_count; i++) {
        const struct worker_container *c = &w->containers[i];
        if (c->state == CONTAINER_ENDED && c->end.code != 0 && !worker_container_restarts(w, c))
            return true;
    }
    return false;
}

/* The numbers of regular containers that have never run, that will not run again, and that have failed. A container
 * that is still waiting after the pod has been torn down also counts as failed. */
struct main_counts {
    unsigned fresh, over, failed;
};
static struct main_counts worker_count(const struct pod_worker *w)
{
    struct main_counts n = {0};
    for (unsigned i = w->init_count; i < w->init_count + w->main_count; i++) {
        const struct worker_container *c = &w->containers[i];
        if (c->state == CONTAINER_WAITING && !c->last.known) n.fresh++;
        if (c->state == CONTAINER_ENDED && (w->stopping || !worker_container_restarts(w, c)))
            n.over++;
        if (c->state == CONTAINER_ENDED && c->end.code != 0) n.failed++;
        if (c->state == CONTAINER_WAITING && w->stopping && w->sandbox == SANDBOX_REMOVED)
            n.over++, n.failed++;
    }
    return n;
}

bool pod_worker_has_finished(const struct pod_worker *w)
{
    if (w->failed_reason[0] || init_has_failed(w)) return true;
    return w->main_count > 0 && worker_count(w).over == w->main_count;
}

const char *pod_worker_phase(const struct pod_worker *w)
{
    struct main_counts n = worker_count(w);
    bool initialized = pod_worker_initialized(w);
    if (pod_worker_has_finished(w) && !worker_any_running(w)) {
        bool failed = w->failed_reason[0] || init_has_failed(w) || n.failed;
        return failed ? "Failed" : "Succeeded";
    }
    return initialized && !n.fresh ? "Running" : "Pending";
}

bool pod_worker_is_over(const struct pod_worker *w)
{
    return pod_worker_has_finished(w) && !worker_any_running(w);
}

/* --- terminating a pod --- */

static struct pod_step step(enum pod_step_kind kind, unsigned container, uint64_t wake_ms)
{
    return (struct pod_step){.kind = kind, .container = container, .wake_ms = wake_ms};
}

static void step_wake_by(struct pod_step *s, uint64_t wake_ms)
{
    if (s->wake_ms == 0 || wake_ms < s->wake_ms) s->wake_ms = wake_ms;
}

/* Marks the containers to stop next. All containers other than sidecars stop together, and then the sidecars stop one
 * at a time in reverse order. Returns false if no container is running. */
static bool worker_mark_ending(struct pod_worker *w, bool *sidecar)
{
    bool any = false;
    *sidecar = false;
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        c->ending = c->state == CONTAINER_RUNNING && c->kind != CONTAINER_SIDECAR;
        any = any || c->ending;
    }
    for (unsigned i = w->init_count; i > 0 && !any; i--) {
        struct worker_container *c = &w->containers[i - 1];
        any = *sidecar = c->ending = c->state == CONTAINER_RUNNING;
    }
    return any;
}

static struct pod_step worker_end_step(struct pod_worker *w, uint64_t now_ms)
{
    bool sidecar;
    if (now_ms < w->stop_retry_ms) return step(STEP_NONE, 0, w->stop_retry_ms);
    if (!w->kill_ms) { /* The pod has finished on its own. */
        w->grace_ms = w->spec_grace_ms;
        w->kill_ms = now_ms + w->grace_ms;
    }
    if (worker_mark_ending(w, &sidecar)) {
        struct pod_step s = step(STEP_STOP, 0, 0);
        s.grace_ms = w->kill_ms > now_ms ? (unsigned)(w->kill_ms - now_ms) : 0;
        if (sidecar && w->grace_ms && s.grace_ms < SIDECAR_GRACE_MS) s.grace_ms = SIDECAR_GRACE_MS;
        return s;
    }
    if (w->stopping) return step(w->sandbox == SANDBOX_REMOVED ? STEP_GONE : STEP_TEARDOWN, 0, 0);
    bool released = w->sandbox == SANDBOX_RELEASED || w->sandbox == SANDBOX_REMOVED;
    return step(released ? STEP_NONE : STEP_RELEASE, 0, 0);
}

/* --- running a pod --- */

/* Moves a terminated container to the waiting state, where it stays until its backoff has passed. */
static void container_requeue(struct worker_container *c, uint64_t now_ms)
{
    c->last = c->end;
    c->end = (struct container_end){0};
    c->state = CONTAINER_WAITING;
    c->restarts++;
    c->reason[0] = c->message[0] = '\0';
    if (c->retry_ms > now_ms) {
        snprintf(c->reason, sizeof c->reason, "CrashLoopBackOff");
        snprintf(c->message, sizeof c->message, "back-off %us restarting failed container=%s",
                 (c->waits_ms + 999) / 1000, c->name);
    }
}

/* Returns whether the container should be started now. Otherwise, it schedules any wake-up in `wait`. A terminated
 * container that will restart is first moved to the waiting state, once its exit has been shown long enough. */
static bool container_is_due(struct pod_worker *w, struct worker_container *c, uint64_t now_ms,
                             struct pod_step *wait)
{
    if (c->state == CONTAINER_ENDED && worker_container_restarts(w, c)) {
        uint64_t until_ms = c->shown_ms < c->retry_ms ? c->shown_ms : c->retry_ms;
        if (now_ms < until_ms) {
            step_wake_by(wait, until_ms);
            return false;
        }
        container_requeue(c, now_ms);
    }
    if (c->state != CONTAINER_WAITING) return false;
    if (now_ms >= c->retry_ms) return true;
    step_wake_by(wait, c->retry_ms);
    return false;
}

static bool worker_mark_wanted_end(struct pod_worker *w, struct pod_step *s)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        if (!c->must_end || c->state != CONTAINER_RUNNING) continue;
        c->ending = true;
        *s = step(STEP_STOP, i, 0);
        s->grace_ms = c->end_grace_s < 0 ? w->spec_grace_ms : seconds_to_ms(c->end_grace_s);
        return true;
    }
    return false;
}

/* After a sandbox is lost, all init containers have to run again in the next one. */
static void worker_requeue_init(struct pod_worker *w)
{
    for (unsigned i = 0; i < w->init_count; i++) {
        struct worker_container *c = &w->containers[i];
        if (c->kind != CONTAINER_INIT || c->state != CONTAINER_ENDED) continue;
        c->retry_ms = 0;
        container_requeue(c, 0);
    }
}

/* Marks the containers that RestartAllContainers still has to kill. Returns false if there are none. */
static bool worker_mark_restarting(struct pod_worker *w)
{
    bool any = false;
    for (unsigned i = 0; i < w->init_count + w->main_count; i++) {
        struct worker_container *c = &w->containers[i];
        c->ending = c->state == CONTAINER_RUNNING;
        any = any || c->ending;
    }
    return any;
}

/* Lets the pod start from its first init container again, in the same sandbox and with the same volumes. */
static void worker_requeue_all(struct pod_worker *w, uint64_t now_ms)
{
    w->restarting_all = w->initialized = false;
    for (unsigned i = 0; i < w->init_count + w->main_count; i++) {
        struct worker_container *c = &w->containers[i];
        if (c->state == CONTAINER_ENDED) {
            if (restart_action(c->policy, c->rules, c->end.code) != ON_EXIT_RESTART_ALL) {
                c->retry_ms = 0;
                if (c->end.code == 0) c->backoff_ms = 0;
            }
            container_requeue(c, now_ms);
            if (!c->reason[0]) snprintf(c->reason, sizeof c->reason, REASON_RESTARTING_ALL);
        }
        c->retry_ms = w->restart_all_ms;
    }
}

static struct pod_step worker_setup_step(struct pod_worker *w, uint64_t now_ms)
{
    if (worker_any_running(w)) { /* These containers still run in the lost sandbox. */
        struct pod_step end = step(STEP_STOP, 0, 0);
        for (unsigned i = 0; i < w->count; i++)
            w->containers[i].ending = w->containers[i].state == CONTAINER_RUNNING;
        end.grace_ms = w->spec_grace_ms;
        return end;
    }
    if (now_ms < w->sandbox_retry_ms) return step(STEP_NONE, 0, w->sandbox_retry_ms);
    worker_requeue_init(w);
    return step(STEP_SETUP, 0, 0);
}

static struct pod_step worker_run_step(struct pod_worker *w, uint64_t now_ms)
{
    struct pod_step wait = {.kind = STEP_NONE}, end;
    pod_worker_mark_resize_restarts(w);
    if (worker_mark_wanted_end(w, &end)) return end;
    /* A resize takes precedence over starting containers, because they may need the pod's enlarged cgroup. */
    if (w->resize.due && now_ms >= w->resize.retry_ms) return step(STEP_RESIZE, 0, 0);
    if (w->resize.due) step_wake_by(&wait, w->resize.retry_ms);
    for (unsigned i = 0; i < w->init_count; i++) {
        struct worker_container *c = &w->containers[i];
        if (w->initialized && c->kind == CONTAINER_INIT) continue;
        if (container_is_due(w, c, now_ms, &wait)) return step(STEP_START, i, 0);
        /* Init containers start one at a time. */
        if (!w->initialized && !init_is_done(c)) return wait;
    }
    w->initialized = true;
    for (unsigned i = w->init_count; i < w->count; i++) {
        if (container_is_due(w, &w->containers[i], now_ms, &wait)) return step(STEP_START, i, 0);
    }
    return wait;
}

static struct pod_step worker_live_step(struct pod_worker *w, uint64_t now_ms)
{
    if (now_ms < w->stop_retry_ms) return step(STEP_NONE, 0, w->stop_retry_ms);
    if (w->restarting_all) {
        /* As in Kubernetes, the containers get neither a grace period nor their preStop hooks. */
        if (worker_mark_restarting(w)) return step(STEP_STOP, 0, 0);
        worker_requeue_all(w, now_ms);
    }
    return w->sandbox == SANDBOX_READY ? worker_run_step(w, now_ms) : worker_setup_step(w, now_ms);
}

struct pod_step pod_worker_next(struct pod_worker *w, uint64_t now_ms)
{
    if (w->busy) return step(STEP_NONE, 0, 0);
    bool ends = w->stopping || pod_worker_has_finished(w);
    struct pod_step next = ends ? worker_end_step(w, now_ms) : worker_live_step(w, now_ms);
    if (next.kind == STEP_RESIZE) w->resize.outdated = false;
    if (next.kind == STEP_START) {
        struct worker_sizes *sizes = &w->containers[next.container].sizes;
        sizes->actual = sizes->allocated;
    }
    w->busy = next.kind != STEP_NONE && next.kind != STEP_GONE;
    w->cut = false;
    return next;
}
