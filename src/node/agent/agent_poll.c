/* Polls the container runtime to find out which containers have exited, which sandboxes have disappeared, and whether
 * the runtime can run pods. The polls are rare while the runtime's events show that nothing happens. */
#include "node/agent/agent_periodic.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/agent/agent_admit.h"
#include "node/agent/agent_job.h"
#include "node/agent/agent_network.h"
#include "node/agent/agent_pod.h"
#include "node/cri/cri_events.h"
#include "node/runtime/runtime_features.h"

#include <stdio.h>

enum { CHECK_MS = 10 * 1000 };

struct poll {
    uv_work_t work;
    struct agent *agent;
    uint64_t began_ms;
    bool check;         /* This poll also checks the health of the runtime. */
    bool is_routine;    /* Nothing has suggested that the lists have changed. */
    unsigned providers; /* The network providers when the poll began. */
    int rc;
    struct runtime_list list;
    /* The running containers and the ready sandboxes, keyed by ID. */
    struct map running, ready;
    struct error err;
    struct buf problem, advice;
    bool lacks_plugin;
};

static void poll_run(uv_work_t *work)
{
    struct poll *l = work->data;
    struct agent_counts *counts = &l->agent->counts;
    if (l->check) l->lacks_plugin = runtime_check(l->agent->runtime, &l->problem, &l->advice);
    uint64_t began_us = clock_now_us();
    l->rc = runtime_list(l->agent->runtime, &l->list, &l->err);
    histogram_add(&counts->relists, clock_now_us() - began_us);
    if (counts->relisted_us) histogram_add(&counts->intervals, began_us - counts->relisted_us);
    counts->relisted_us = began_us;
}

/* --- evaluating the runtime's lists --- */

static void poll_index(struct poll *l)
{
    for (size_t i = 0; i < l->list.container_count; i++) {
        struct runtime_container *c = &l->list.containers[i];
        if (!c->ended) map_put(&l->running, c->id, strlen(c->id), c);
    }
    for (size_t i = 0; i < l->list.sandbox_count; i++) {
        struct runtime_sandbox *s = &l->list.sandboxes[i];
        if (s->ready) map_put(&l->ready, s->id, strlen(s->id), s);
    }
}

static bool has(const struct map *ids, const char *id)
{
    return map_get(ids, id, strlen(id)) != NULL;
}

/* Returns whether the pod's sandbox has disappeared. Its containers may still be running without it. */
static bool sandbox_is_lost(const struct poll *l, const struct agent_pod *p)
{
    return p->worker.sandbox == SANDBOX_READY && p->since_ms < l->began_ms &&
           !has(&l->ready, p->brief.sandbox);
}

/* Compares a pod with the runtime's lists. A sandbox or container that started after the poll began is ignored, because
 * it may be missing from the lists. */
static void pod_compare(const struct poll *l, struct agent_pod *p)
{
    bool gone = sandbox_is_lost(l, p) ||
                (p->worker.sandbox == SANDBOX_READY && agent_network_ip_is_stale(p));
    if (!p->worker.busy && !p->worker.stopping && gone) {
        agent_pod_lost(p);
        agent_pod_step(p);
        return;
    }
    for (unsigned i = 0; i < p->worker.count; i++) {
        const struct worker_container *c = &p->worker.containers[i];
        if (c->state != CONTAINER_RUNNING || p->containers[i].asking) continue;
        if (p->containers[i].since_ms >= l->began_ms || has(&l->running, c->id)) continue;
        agent_job_exit(p, i);
    }
}

/* Returns whether the lists confirm all that the agent has taken to be running since before `until_ms`. */
static bool poll_confirms(const struct poll *l, uint64_t until_ms)
{
    const struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&l->agent->pods, &i));) {
        if (p->worker.sandbox == SANDBOX_READY && p->since_ms < until_ms &&
            (!has(&l->ready, p->brief.sandbox) || agent_network_ip_is_stale(p)))
            return false;
        for (unsigned k = 0; k < p->worker.count; k++) {
            const struct worker_container *c = &p->worker.containers[k];
            if (c->state == CONTAINER_RUNNING && p->containers[k].since_ms < until_ms &&
                !has(&l->running, c->id))
                return false;
        }
    }
    return true;
}

static void poll_free(struct poll *l)
{
    if (!l) return;
    map_free(&l->running);
    map_free(&l->ready);
    runtime_list_free(&l->list);
    buf_free(&l->problem);
    buf_free(&l->advice);
    mem_free(l);
}

static void poll_note_problem(struct agent *a, const struct poll *l)
{
    const char *now = l->problem.len ? l->problem.data : "";
    if (!strcmp(now, a->problem)) return;
    snprintf(a->problem, sizeof a->problem, "%s", now);
    a->lacks_plugin = l->lacks_plugin;
    if (*now)
        trace_warn("node", "%s", now);
    else
        trace_info("node", "the container runtime is ready");
    agent_update_readiness(a);
    agent_send_node_status(a);
}

/* Logs the runtime's warning once, and again whenever it changes. */
static void poll_note_advice(struct agent *a, const struct poll *l)
{
    struct str now = {l->advice.data, l->advice.len};
    if (str_eq(now, buf_str(&a->advice))) return;
    buf_clear(&a->advice);
    buf_append(&a->advice, now.p, now.n);
    if (now.n)
        trace_warn("node", "the container runtime is running, but reports: %s", l->advice.data);
}

/* The runtime may be upgraded or reconfigured while the agent runs. */
static void poll_note_features(struct agent *a)
{
    struct mp now = runtime_features(a->runtime);
    if (str_eq(now.raw, a->info.runtime_features.raw)) return;
    a->info.runtime_features = now;
    agent_send_node_status(a);
}

static void poll_done(uv_work_t *work, int status)
{
    (void)status;
    struct poll *l = work->data;
    struct agent *a = l->agent;
    struct agent_pod *p;
    a->polling = false;
    a->jobs--;
    if (!a->stopping) {
        /* A check of the previous network must not end the wait for a plugin. */
        if (l->check && l->providers == a->network.pods.providers) {
            poll_note_features(a);
            poll_note_problem(a, l);
            poll_note_advice(a, l);
        }
        if (l->rc < 0) trace_debug("node", "cannot list the runtime's containers: %s", l->err.text);
        poll_index(l);
        if (l->rc == 0) {
            a->counts.listed_s = clock_wall_s();
            a->counts.exited_containers = (unsigned)(l->list.container_count - l->running.count);
        }
        if (l->rc == 0 && l->is_routine && !poll_confirms(l, l->began_ms))
            a->relist.has_missed = true;
        for (size_t i = 0; l->rc == 0 && (p = map_next(&a->pods, &i));) pod_compare(l, p);
        agent_resize_retry(a);
    }
    poll_free(a->listed);
    a->listed = l->rc == 0 ? l : NULL;
    if (!a->listed) poll_free(l);
}

void agent_poll(struct agent *a)
{
    uint64_t now_ms = agent_now_ms(a);
    bool check = !a->checked_ms || now_ms - a->checked_ms >= CHECK_MS;
    if (a->polling || a->stopping || (!check && a->pods.count == 0)) return;
    bool is_routine = relist_is_quiet(&a->relist, cri_events_state(a->runtime_events), now_ms) &&
                      a->listed && poll_confirms(a->listed, UINT64_MAX);
    if (is_routine && !check) {
        agent_resize_retry(a);
        return;
    }
    struct poll *l = mem_new(struct poll);
    l->is_routine = is_routine;
    l->work.data = l;
    l->agent = a;
    l->began_ms = now_ms;
    l->check = check;
    l->providers = a->network.pods.providers;
    if (check) a->checked_ms = now_ms;
    a->polling = true;
    a->jobs++;
    uv_queue_work(&a->loop, &l->work, poll_run, poll_done);
}

void agent_poll_close(struct agent *a)
{
    cri_events_stop(a->runtime_events);
    poll_free(a->listed);
}
