/* Allocates resources to pods that are resized. A pod's brief always has the allocated resources,
 * so containers, volumes and the saved state never see a resize that does not fit the node. */
#include "node/agent/agent_admit.h"

#include "base/clock.h"
#include "node/agent/agent_event.h"
#include "node/agent/agent_pod.h"

#include <stdlib.h>

/* Returns whether the pod occupies resources. A pod that the masters have not sent again since a reconnection also
 * counts, because it is still running. */
static bool pod_holds_resources(const struct agent_pod *p)
{
    return !p->cleaned_up && !p->ended_elsewhere && !p->refused && !pod_worker_is_over(&p->worker);
}

static struct allocation node_allocated(const struct agent *a)
{
    struct allocation sum = {0};
    const struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        if (pod_holds_resources(p)) allocation_add_pod(&sum, doc_path(p->brief.body, "spec"));
    return sum;
}

static bool resize_fits(struct agent_pod *p, const struct doc *desired, struct allocation used)
{
    const struct node_info *node = &p->agent->info;
    const struct resize_request request = {
        .allocated = doc_path(p->brief.body, "spec"),
        .desired = doc_path(desired, "spec"),
        .node = allocation_of_node(str_of(node_allocatable(node, RESERVED_CPU)),
                                   str_of(node_allocatable(node, RESERVED_MEMORY))),
        .used = used};
    struct resize_pending *pending = &p->info.resize_pending;
    const char *before = pending->reason;
    if (allocation_admits(&request, clock_wall_s(), pending)) return true;
    if (!before) p->deferred_ms = agent_now_ms(p->agent);
    if (before && strcmp(before, pending->reason) == 0) return false;
    mem_auto char *reason = mem_printf("Resize%s", pending->reason);
    agent_event(p->agent, &p->brief, NULL, true, reason, pending->message);
    return false;
}

static void pod_replace_body(struct agent_pod *p, struct doc *body)
{
    doc_unref(p->brief.body);
    p->brief.body = body;
    pod_worker_update(&p->worker, doc_path(body, "spec"));
}

static void resize_begin(struct agent_pod *p, struct doc *desired)
{
    pod_replace_body(p, desired);
    p->info.resize_generation = p->info.generation;
    p->info.resize_since_s = clock_wall_s();
    p->refresh = true; /* Downward API volumes can contain the resources. */
    agent_event(p->agent, &p->brief, NULL, false, "ResizeStarted", "Pod resize started");
}

void agent_resize_take(struct agent_pod *p, struct doc *desired)
{
    struct mp allocated = doc_path(p->brief.body, "spec");
    doc_unref(p->desired);
    p->desired = NULL;
    if (!resize_changes_pod(doc_path(desired, "spec"), allocated)) {
        p->info.resize_pending.reason = NULL;
        pod_replace_body(p, desired);
    } else if (p->worker.stopping || !pod_holds_resources(p)) {
        pod_replace_body(p, allocation_keep(desired, allocated));
        doc_unref(desired);
    } else if (resize_fits(p, desired, node_allocated(p->agent))) {
        resize_begin(p, desired);
    } else {
        p->desired = desired;
        pod_replace_body(p, allocation_keep(desired, allocated));
    }
}

static int compare_deferred(const void *x, const void *y)
{
    const struct agent_pod *a = *(struct agent_pod *const *)x, *b = *(struct agent_pod *const *)y;
    return resize_compare_deferred(doc_path(a->desired, "spec"), a->deferred_ms,
                                   doc_path(b->desired, "spec"), b->deferred_ms);
}

void agent_resize_retry(struct agent *a)
{
    mem_auto struct agent_pod **deferred =
        mem_alloc((a->pods.count + 1) * sizeof(struct agent_pod *));
    struct agent_pod *p;
    size_t count = 0;
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        if (p->desired && resize_is_deferred(&p->info.resize_pending) && !p->worker.stopping &&
            pod_holds_resources(p))
            deferred[count++] = p;
    if (!count) return;
    qsort(deferred, count, sizeof(struct agent_pod *), compare_deferred);
    struct allocation used = node_allocated(a);
    for (size_t i = 0; i < count; i++) {
        p = deferred[i];
        if (!resize_fits(p, p->desired, used)) continue;
        resize_begin(p, p->desired);
        p->desired = NULL;
        agent_pod_step_soon(p);
        used = node_allocated(a);
    }
}

/* --- the step that changes the cgroups --- */

struct resize_step {
    struct worker_resources pod;
    struct container_to_resize *list;
    size_t count;
    struct running_container {
        unsigned index;
        char name[64], id[WORKER_ID];
        struct worker_resources resources;
    } running[];
};

/* The step updates every running container, because an attempt that failed or that an earlier
 * agent began may have changed any of them. */
struct resize_step *resize_step_new(const struct pod_worker *w)
{
    struct resize_step *s = mem_zalloc(sizeof *s + w->count * sizeof *s->running);
    s->pod = w->sizes.allocated;
    s->list = mem_zalloc((w->count + 1) * sizeof *s->list);
    for (unsigned i = 0; i < w->count; i++) {
        const struct worker_container *c = &w->containers[i];
        if (c->state != CONTAINER_RUNNING) continue;
        struct running_container *copy = &s->running[s->count];
        *copy = (struct running_container){.index = i, .resources = c->sizes.allocated};
        memcpy(copy->name, c->name, sizeof copy->name);
        memcpy(copy->id, c->id, sizeof copy->id);
        s->list[s->count++] = (struct container_to_resize){.name = copy->name, .id = copy->id};
    }
    return s;
}

int resize_step_run(struct resize_step *s, const struct runtime_pod *pod, struct error *err)
{
    return runtime_resize(pod, s->list, s->count, err);
}

void resize_step_done(const struct resize_step *s, struct agent_pod *p, const char *error)
{
    struct pod_worker *w = &p->worker;
    for (size_t i = 0; i < s->count; i++)
        if (s->list[i].done)
            w->containers[s->running[i].index].sizes.actual = s->running[i].resources;
    if (error && !w->resize.error[0] && !w->stopping)
        agent_event(p->agent, &p->brief, NULL, true, "ResizeError", error);
    pod_worker_resized(w, &s->pod, error, agent_now_ms(p->agent));
    if (!w->resize.due)
        agent_event(p->agent, &p->brief, NULL, false, "ResizeCompleted", "Pod resize completed");
}

void resize_step_free(struct resize_step *s)
{
    if (s) mem_free(s->list);
    mem_free(s);
}
