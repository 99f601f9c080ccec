/* Updates a pod worker with the results of its steps and with events, such as a container's
 * exit. */
#include "node/pod/pod_worker.h"

#include "base/backoff.h"
#include "base/mem.h"
#include "proto/object/containers.h"

#include <stdio.h>
#include <string.h>

enum { STOP_RETRY_MS = 2000, SANDBOX_BACKOFF_MAX_MS = 60 * 1000, EXIT_KILLED = 137 };

static void text_set(char *to, size_t n, const char *from)
{
    snprintf(to, n, "%s", from ? from : "");
}
#define TEXT(to, from) text_set((to), sizeof(to), (from))

void pod_worker_setup_done(struct pod_worker *w, const char *ip, const char *more_ips)
{
    w->busy = false;
    w->sandbox = SANDBOX_READY;
    w->sandboxes++;
    w->reason[0] = w->message[0] = '\0';
    w->awaits_devices = false;
    w->sandbox_backoff_ms = 0;
    TEXT(w->ip, ip);
    TEXT(w->more_ips, more_ips);
}

void pod_worker_setup_failed(struct pod_worker *w, const char *reason, const char *message,
                             uint64_t now_ms)
{
    w->busy = false;
    w->sandboxes++; /* The runtime may still reserve the name of the failed sandbox. */
    TEXT(w->reason, reason);
    TEXT(w->message, message);
    w->awaits_devices = false;
    w->sandbox_backoff_ms = backoff_after(1000, SANDBOX_BACKOFF_MAX_MS, w->sandbox_backoff_ms);
    w->sandbox_retry_ms = now_ms + w->sandbox_backoff_ms;
}

void pod_worker_started(struct pod_worker *w, unsigned i, const char *id, const char *image_id,
                        int64_t now_s, uint64_t now_ms)
{
    struct worker_container *c = &w->containers[i];
    w->busy = false;
    c->state = CONTAINER_RUNNING;
    c->started_s = now_s;
    c->reason[0] = c->message[0] = '\0';
    c->must_end = c->again = false;
    c->end_why[0] = '\0';
    container_probes_begin(&c->probes, now_ms);
    TEXT(c->id, id);
    TEXT(c->image_id, image_id);
}

/* A container that has failed before keeps the reason and message of that failure. */
bool pod_worker_set_waiting_message(struct pod_worker *w, const char *container, const char *text)
{
    for (unsigned i = 0; w->busy && i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        if (strcmp(c->name, container) != 0 || c->state != CONTAINER_WAITING || c->reason[0])
            continue;
        TEXT(c->message, text);
        return true;
    }
    return false;
}

static void container_back_off(struct worker_container *c, uint64_t now_ms)
{
    c->waits_ms = c->backoff_ms;
    c->retry_ms = now_ms + c->backoff_ms;
    c->shown_ms = now_ms + END_SHOWN_MS;
    c->backoff_ms = backoff_after(BACKOFF_FIRST_MS, BACKOFF_MAX_MS, c->backoff_ms);
}

/* Moves a container whose `end` has been filled in to the terminated state, and applies its backoff and its rules. */
static void container_end_run(struct pod_worker *w, struct worker_container *c, uint64_t now_ms)
{
    /* The exit of a sidecar that is stopped at the end of the pod must not revive the pod. */
    bool pod_ends = w->stopping || pod_worker_has_finished(w);
    c->state = CONTAINER_ENDED;
    if (w->restarting_all && !pod_ends && c->kind != CONTAINER_EPHEMERAL) {
        if (c->ending && c->end.code == EXIT_KILLED) TEXT(c->end.reason, REASON_RESTARTING_ALL);
        return;
    }
    /* A container that stopped because the sandbox was lost gets no backoff. */
    if (w->sandbox == SANDBOX_READY) container_back_off(c, now_ms);
    if (pod_ends || restart_action(c->policy, c->rules, c->end.code) != ON_EXIT_RESTART_ALL) return;
    w->restarting_all = true;
    w->restart_all_ms = c->retry_ms;
}

/* The ways in which a failed start is handled. */
enum start_failure {
    FAILURE_RUN,   /* The failure counts as a run that has terminated. */
    FAILURE_IMAGE, /* The image pull is retried with a growing backoff. */
    FAILURE_CONFIG /* The start is retried soon, because a missing object may appear. */
};

static enum start_failure start_failure(const char *reason)
{
    static const struct {
        const char *reason;
        enum start_failure means;
    } known[] = {
        {.reason = "ErrImagePull", .means = FAILURE_IMAGE},
        {.reason = "RegistryUnavailable", .means = FAILURE_IMAGE},
        {.reason = "SignatureValidationFailed", .means = FAILURE_IMAGE},
        {.reason = "InvalidImageName", .means = FAILURE_CONFIG},
        {.reason = "ErrImageNeverPull", .means = FAILURE_CONFIG},
        {.reason = "ImageInspectError", .means = FAILURE_CONFIG},
        {.reason = "CreateContainerConfigError", .means = FAILURE_CONFIG},
        {.reason = "CreateContainerError", .means = FAILURE_CONFIG},
    };
    for (size_t i = 0; i < COUNT_OF(known); i++) {
        if (!strcmp(reason, known[i].reason)) return known[i].means;
    }
    return FAILURE_RUN;
}

void pod_worker_start_failed(struct pod_worker *w, unsigned i, const char *reason,
                             const char *message, uint64_t now_ms, int64_t now_s)
{
    struct worker_container *c = &w->containers[i];
    w->busy = false;
    switch (start_failure(reason)) {
    case FAILURE_IMAGE: {
        bool again =
            start_failure(c->reason) == FAILURE_IMAGE || !strcmp(c->reason, "ImagePullBackOff");
        TEXT(c->reason, again ? "ImagePullBackOff" : reason);
        TEXT(c->message, message);
        if (c->backoff_ms == 0) c->backoff_ms = BACKOFF_FIRST_MS;
        container_back_off(c, now_ms);
        break;
    }
    case FAILURE_CONFIG:
        TEXT(c->reason, reason);
        TEXT(c->message, message);
        c->retry_ms = now_ms + CONFIG_RETRY_MS;
        break;
    case FAILURE_RUN:
        c->again = false;
        c->end = (struct container_end){.known = true, .code = 128, .finished_s = now_s};
        TEXT(c->end.reason, reason);
        TEXT(c->end.message, message);
        TEXT(c->end.id, c->id);
        container_end_run(w, c, now_ms);
        break;
    }
}

void pod_worker_stopped(struct pod_worker *w, uint64_t now_ms)
{
    w->busy = false;
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        if (c->ending && c->state == CONTAINER_RUNNING && !w->cut)
            w->stop_retry_ms = now_ms + STOP_RETRY_MS;
        c->ending = false;
    }
}

void pod_worker_released(struct pod_worker *w, bool done, uint64_t now_ms)
{
    w->busy = false;
    if (done)
        w->sandbox = SANDBOX_RELEASED;
    else
        w->stop_retry_ms = now_ms + STOP_RETRY_MS;
}

void pod_worker_torn_down(struct pod_worker *w, bool done, uint64_t now_ms)
{
    w->busy = false;
    if (done)
        w->sandbox = SANDBOX_REMOVED;
    else
        w->stop_retry_ms = now_ms + STOP_RETRY_MS;
}

void pod_worker_exited(struct pod_worker *w, unsigned i, const struct exit_report *e,
                       uint64_t now_ms)
{
    struct worker_container *c = &w->containers[i];
    if (c->state != CONTAINER_RUNNING) return;
    c->must_end = false;
    c->end = (struct container_end){.known = true,
                                    .code = e->code,
                                    .started_s = e->started_s ? e->started_s : c->started_s,
                                    .finished_s = e->finished_s};
    const char *reason = e->code == 0 ? "Completed" : "Error";
    TEXT(c->end.reason, e->reason && e->reason[0] ? e->reason : reason);
    TEXT(c->end.message, e->message);
    TEXT(c->end.id, c->id);
    if (c->end.finished_s - c->end.started_s >= BACKOFF_FORGET_S) c->backoff_ms = 0;
    container_end_run(w, c, now_ms);
}

void pod_worker_sandbox_lost(struct pod_worker *w)
{
    if (w->sandbox != SANDBOX_READY) return;
    w->sandbox = SANDBOX_NONE;
    w->initialized = false;
    w->ip[0] = w->more_ips[0] = '\0';
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        if (c->state == CONTAINER_RUNNING)
            c->again = c->policy != RESTART_NEVER && c->kind != CONTAINER_EPHEMERAL;
        /* The container probably terminated along with the sandbox. */
        if (c->state == CONTAINER_ENDED) c->retry_ms = 0;
    }
}

bool pod_worker_probed(struct pod_worker *w, unsigned i, enum probe_kind kind,
                       enum probe_result result, uint64_t now_ms)
{
    struct worker_container *c = &w->containers[i];
    bool fails = container_probes_done(&c->probes, kind, result, now_ms);
    if (!fails || c->state != CONTAINER_RUNNING || w->stopping) return false;
    c->must_end = true;
    c->again = c->policy != RESTART_NEVER;
    c->end_grace_s = c->probes.probes[kind].grace_s;
    snprintf(c->end_why, sizeof c->end_why, "Container %s failed %s probe%s", c->name,
             kind == PROBE_LIVENESS ? "liveness" : "startup",
             c->again ? ", will be restarted" : "");
    return true;
}

/* Restores a container's restart count and last termination from its status. If the status shows no termination, nobody
 * observed the exit, and it is reported as ContainerStatusUnknown. */
static void container_recall(struct worker_container *c, struct mp status)
{
    struct mp end = mp_path(status, "state.terminated");
    struct str reason = mp_str(mp_get(end, "reason"));
    if (!mp_str(mp_get(status, "containerID")).n) return; /* The container never ran. */
    c->restarts = (unsigned)mp_i64(mp_get(status, "restartCount"), 0) + 1;
    c->last =
        (struct container_end){.known = true, .code = (int)mp_i64(mp_get(end, "exitCode"), 137)};
    snprintf(c->last.reason, sizeof c->last.reason, "%.*s", STR_ARGS(reason));
    if (reason.n) return;
    TEXT(c->last.reason, "ContainerStatusUnknown");
    TEXT(c->last.message, "The container could not be located when the node started");
}

void pod_worker_restore_counts(struct pod_worker *w, struct mp status)
{
    pod_each_container_status(it, status, CONTAINERS_OF_TEMPLATE) {
        for (unsigned i = 0; i < w->init_count + w->main_count; i++)
            if (mp_is(mp_get(it.value, "name"), w->containers[i].name))
                container_recall(&w->containers[i], it.value);
    }
}

bool pod_worker_stop(struct pod_worker *w, unsigned grace_ms, uint64_t now_ms)
{
    bool sooner = !w->kill_ms || now_ms + grace_ms < w->kill_ms;
    bool cuts = w->busy && (!w->stopping || sooner);
    w->stopping = true;
    w->cut = w->cut || cuts;
    if (sooner) {
        w->grace_ms = grace_ms;
        w->kill_ms = now_ms + grace_ms;
        w->stop_retry_ms = 0;
    }
    return cuts;
}

bool pod_worker_fail(struct pod_worker *w, const char *reason, const char *message,
                     unsigned grace_ms, uint64_t now_ms)
{
    if (w->failed_reason[0] || pod_worker_is_over(w)) return false;
    TEXT(w->failed_reason, reason);
    TEXT(w->failed_message, message);
    if (w->stopping) return false;
    w->grace_ms = grace_ms;
    w->kill_ms = now_ms + grace_ms;
    w->cut = w->busy;
    return w->busy;
}

void pod_worker_retry(struct pod_worker *w)
{
    w->sandbox_retry_ms = 0;
    for (unsigned i = 0; i < w->count; i++) {
        struct worker_container *c = &w->containers[i];
        bool config = !strcmp(c->reason, "CreateContainerConfigError");
        if (c->state == CONTAINER_WAITING && config) c->retry_ms = 0;
    }
}
